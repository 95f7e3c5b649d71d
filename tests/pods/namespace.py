"""One shape of the directory "manifests", in a namespace of the cluster that .ci/cluster has started."""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path
from string import Template

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path.append(str(ROOT / "tests/shapes"))

from project import PASSWORD, output_of

SHAPES = ("patroni", "sentinel", "mongodb")
PODS = [f"shop-{number}" for number in range(3)]
APPLICATION = ["pods/shop.py", "shapes/application.py", "shapes/stores.py", "shapes/project.py",
               "shapes/projects/password.txt"]
OURS = "testbed-shape"


class Namespace:
    def __init__(self, name):
        kubeconfig = os.environ.get("TESTBED_KUBECONFIG")
        if not kubeconfig or not (Path(kubeconfig).parent / "run/number").exists():
            sys.exit("Start a cluster with `.ci/cluster up DIR`, and set the variables that it prints.")
        if not re.fullmatch(r"[a-z0-9][-a-z0-9]*", name):
            sys.exit(f"'{name}' cannot name a namespace; use small letters, digits and hyphens.")
        self.name = name
        self.cluster = Path(kubeconfig).parent
        self.directory = self.cluster / "run/namespaces" / name
        # For the service account "tester", which has only the role "edit" in this namespace.
        self.kubeconfig = self.directory / "kubeconfig"
        self.command = [self.cluster / "bin/kubectl", "--kubeconfig", kubeconfig, "--namespace", name]

    def kubectl(self, *arguments, **options):
        return output_of(*self.command, *arguments, **options)

    def up(self, shape):
        """Returns when all members have joined and the application listens."""
        manifests = "\n---\n".join((HERE / f"manifests/{name}.yml").read_text() for name in ("common", shape))
        images = {f"IMAGE_{name}": output_of(ROOT / "tests/EndToEnd/Docker/StandIns/build.sh", name).strip()
                  for name in set(re.findall(r"IMAGE_(\w+)", manifests))}
        output_of(ROOT / ".ci/cluster", "load", self.cluster, output_of(HERE / "busybox").strip(), *images.values())
        self.kubectl("create", "namespace", self.name)
        self.create_volumes()
        self.kubectl("create", "configmap", "app", *(f"--from-file={ROOT}/tests/{file}" for file in APPLICATION))
        variables = images | {"SHAPE": shape, "NAMESPACE": self.name, "PASSWORD": PASSWORD}
        self.kubectl("create", "--filename=-", input=Template(manifests).safe_substitute(variables))
        self.write_kubeconfig()
        for workload in "deployment/app", "statefulset/shop":
            self.kubectl("rollout", "status", workload, "--timeout=180s")

    def create_volumes(self):
        """The cluster has no provisioner, so each claim gets a directory that all hosts see."""
        volumes = []
        for pod in PODS:
            path = self.directory / pod
            path.mkdir(parents=True)
            path.chmod(0o777)
            volumes.append({
                "apiVersion": "v1", "kind": "PersistentVolume",
                "metadata": {"name": f"{self.name}-{pod}", "labels": {OURS: self.name}},
                "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
                         "hostPath": {"path": str(path)}, "claimRef": {"namespace": self.name, "name": f"data-{pod}"}}})
        self.kubectl("create", "--filename=-", input="\n".join(map(json.dumps, volumes)))

    def write_kubeconfig(self):
        config = json.loads(self.kubectl("config", "view", "--raw", "--output=json"))
        token = self.kubectl("create", "token", "tester", "--duration=24h").strip()
        config["users"] = [{"name": "tester", "user": {"token": token}}]
        config["contexts"][0]["context"]["user"] = "tester"
        self.kubeconfig.write_text(json.dumps(config))

        # A controller fills the role "edit" from others, and until then it allows nothing.
        self.kubectl("wait", "clusterrole/edit", "--for=jsonpath={.rules[0].verbs}")

    def ask(self, path):
        """Sends a POST request to the application."""
        url = f"/api/v1/namespaces/{self.name}/services/app:8080/proxy/{path}"
        return json.loads(self.kubectl("create", "--raw", url, "--filename=-", input=""))

    @contextlib.contextmanager
    def watched(self):
        """Yields a dictionary that gains the time and the name of each Pod whose deletion begins, by its UID."""
        deletions = {}
        columns = 'jsonpath={.metadata.uid} {.metadata.name} {.metadata.deletionTimestamp}{"\\n"}'

        def note(lines):
            for uid, name, *is_deleted in map(str.split, lines):
                if is_deleted:
                    deletions.setdefault(uid, (time.time(), name))

        command = [*self.command, "get", "pods", "--watch", "--selector=app in (db, web)", "--output", columns]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as watcher:
            reader = threading.Thread(target=note, args=[watcher.stdout])
            reader.start()
            try:
                yield deletions
            finally:
                watcher.terminate()
                reader.join()

    def down(self):
        if not self.directory.exists():
            return
        self.kubectl("delete", "statefulsets,deployments", "--all", "--cascade=orphan")
        self.kubectl("delete", "replicasets", "--all", "--cascade=orphan")
        self.kubectl("delete", "pods", "--all", "--grace-period=1")
        self.kubectl("delete", "namespace", self.name, "--ignore-not-found")
        self.kubectl("delete", "persistentvolumes", f"--selector={OURS}={self.name}")
        shutil.rmtree(self.directory)
