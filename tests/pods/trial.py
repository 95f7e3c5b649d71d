"""Compares a run of the harness with what the application and Kubernetes saw.

Failovers, outages, losses and the password are judged as in tests/shapes/judge.py. Besides:
- The harness deleted only the primaries, and all members are there again.
- Patroni's labels name the same first and last primary.
- Nothing with the harness's labels is left in the namespace.
"""
import json
import math
from types import SimpleNamespace

from application import Ack, Application
from judge import Trial

KINDS_OF_OBJECT = "pods,services,secrets,configmaps,persistentvolumeclaims,networkpolicies"


class Record(Application):
    """What the application in the cluster has reported."""

    def __init__(self, seen):
        self.acks = [Ack(*each) for each in seen["acks"]]
        self.missing = [Ack(*each) for each in seen["lost"]]
        self.store = SimpleNamespace(shards={ack.shard for ack in self.acks})

    def lost(self):
        return self.missing


class PodTrial(Trial):
    def __init__(self, name, namespace, directory):
        shape = SimpleNamespace(name=name, nodes=list(namespace.members()), may_lose=name not in ("mongodb", "community"))
        super().__init__(shape, SimpleNamespace(addresses={}), None, [], directory, [])
        self.namespace = namespace
        self.first_primary = self.labelled_primary()

    def compare(self, result, seen, began, deletions, count, is_timed):
        self.application = Record(seen)
        self.check_secrecy()
        self.check_objects()
        summaries = sorted(path for path in self.directory.glob("runs/*/summary.json") if not path.parent.is_symlink())
        summary = json.loads(summaries[-1].read_text()) if summaries else {}
        if not summary.get("failovers"):
            self.errors.append(f"exit code {result.returncode}: {result.stdout.strip()[-600:]}")
            return
        run = summaries[-1].parent
        self.text = (run / "summary.txt").read_text()
        manifest = json.loads((run / "manifest.json").read_text())
        self.services = {each["node"]: each["container"] for each in manifest.get("containers") or []}
        self.check_exit_code(result.returncode, summary)
        self.rows.append(f"verdict: {summary['verdict']}")

        # Other faults leave no trace in Kubernetes, so only a single one can be timed.
        starts = deletions or [(began, None)]
        attempts = summary["failovers"]["attempts"]
        self.expect(len(attempts) == len(starts) == count, f"{len(attempts)} failovers; deletions: {deletions}")
        ends = [time for time, _ in starts[1:]] + [math.inf]
        for attempt, (start, victim), end in zip(attempts, starts, ends):
            self.check_failover(attempt, summary["outages"], victim, self.application.outage(start, end), is_timed)
        self.check_losses(sum(attempt.get("lost_writes") or 0 for attempt in attempts))
        if self.first_primary and attempts:
            self.check_labels(attempts)

    def check_objects(self):
        objects = self.namespace.objects(KINDS_OF_OBJECT)
        labels = {f"{each['kind']} {each['metadata']['name']}": each["metadata"].get("labels", {}) for each in objects}
        left = [name for name, keys in labels.items() if any(key.startswith("io.testbed.") for key in keys)]
        self.expect(not left, f"it left {', '.join(left)}")
        self.expect(all(f"Pod {pod}" in labels for pod in self.shape.nodes), "a member is still missing")

    def labelled_primary(self):
        return self.namespace.kubectl("get", "pods", "--selector=role in (master, primary)",
                                      "--output=jsonpath={.items[*].metadata.name}")

    def check_labels(self, attempts):
        labelled = self.first_primary, self.labelled_primary()
        reported = self.service_of(attempts[0].get("primary")), self.service_of(attempts[-1].get("successor"))
        self.rows.append("Patroni's labels: %s to %s" % labelled)
        self.expect(labelled == reported, "Patroni's labels name other primaries")
