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

# The Service to which each shape's application writes.
SHAPES = {"patroni": "shop", "sentinel": "shop", "mongodb": "shop", "cnpg": "shop-rw", "crunchy": "shop-primary",
          "community": "shop-svc"}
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
        self.kubectl("create", "configmap", "app", *(f"--from-file={ROOT}/tests/{file}" for file in APPLICATION))
        variables = images | {"SHAPE": shape, "NAMESPACE": self.name, "PASSWORD": PASSWORD}
        self.kubectl("create", "--filename=-", input=Template(manifests).safe_substitute(variables))
        self.create_volumes()
        self.chain_services()
        self.write_kubeconfig()
        self.kubectl("rollout", "status", "deployment/app", "--timeout=180s")
        self.kubectl("wait", "pods", "--all", "--for=condition=Ready", "--timeout=180s")

    def objects(self, kinds):
        return json.loads(self.kubectl("get", kinds, "--output=json"))["items"]

    def members(self):
        """Returns the names of the claims of each Pod that the StatefulSets ask for."""
        members = {}
        for each in self.objects("statefulsets"):
            spec = each["spec"]
            first = spec.get("ordinals", {}).get("start", 0)
            for pod in (f"{each['metadata']['name']}-{first + number}" for number in range(spec["replicas"])):
                members[pod] = [f"{claim['metadata']['name']}-{pod}" for claim in spec.get("volumeClaimTemplates", [])]
        return members

    def chain_services(self):
        """Points a Service at the address of another one, which a manifest cannot know."""
        services = {each["metadata"]["name"]: each for each in self.objects("services")}
        for name, service in services.items():
            if target := service["metadata"].get("annotations", {}).get("testbed-leads-to"):
                ports = [{"name": port["name"], "port": port["port"]} for port in service["spec"]["ports"]]
                self.kubectl("create", "--filename=-", input=json.dumps({
                    "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4", "ports": ports,
                    "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
                    "endpoints": [{"addresses": [services[target]["spec"]["clusterIP"]]}]}))

    def create_volumes(self):
        """The cluster has no provisioner, so each claim gets a directory that all hosts see."""
        volumes = []
        for claim in sum(self.members().values(), []):
            path = self.directory / claim
            path.mkdir(parents=True)
            path.chmod(0o777)
            volumes.append({
                "apiVersion": "v1", "kind": "PersistentVolume",
                "metadata": {"name": f"{self.name}-{claim}", "labels": {OURS: self.name}},
                "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
                         "hostPath": {"path": str(path)}, "claimRef": {"namespace": self.name, "name": claim}}})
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
        """Sends a request to the application. A POST would have a chunked body, which its server does not read."""
        url = f"/api/v1/namespaces/{self.name}/services/app:8080/proxy/{path}"
        return json.loads(self.kubectl("get", "--raw", url))

    @contextlib.contextmanager
    def watched(self):
        """Yields a dictionary that gains the time and the name of each Pod whose deletion begins, by its UID."""
        deletions = {}
        columns = 'jsonpath={.metadata.uid} {.metadata.name} {.metadata.deletionTimestamp}{"\\n"}'

        def note(lines):
            for uid, name, *is_deleted in map(str.split, lines):
                if is_deleted:
                    deletions.setdefault(uid, (time.time(), name))

        command = [*self.command, "get", "pods", "--watch", "--selector=!io.testbed.cluster", "--output", columns]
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
