"""Compares a run of the harness with what the application and the Docker engine saw.

An answer is right if all of this holds:
- The harness killed only nodes, and they run again.
- Each failover took place, and the answer names the old and the new primary. Where no node can take over, its first line says so.
- Each outage of writes is within 10 % or 0.3 s of the application's.
- It reports lost writes if the application lost some, and neither those nor a split brain for a store that cannot lose any.
- Its first line names a service that exited.
- The password is neither in the output nor in a file.
"""
import gzip
import json
import math

from application import KINDS
from project import PASSWORD

RELATIVE_TOLERANCE = 0.1
TOLERANCE_SECONDS = 0.3


class Trial:
    def __init__(self, shape, project, application, events, directory, results):
        self.shape = shape
        self.project = project
        self.application = application
        self.events = events
        self.directory = directory
        self.results = results
        self.rows = []
        self.errors = []
        self.text = ""
        self.services = {}
        # The names that the harness uses for the services.
        self.shown = {}

    def expect(self, condition, error):
        if not condition:
            self.errors.append(error)

    def judge(self, count, is_triggered, is_timed):
        self.check_secrecy()
        last = self.results[-1]
        summaries = sorted(path for path in self.directory.glob("runs/*/summary.json") if not path.parent.is_symlink())
        if not summaries:
            self.errors.append(f"exit code {last.returncode}: {last.stdout.strip()[-600:]}")
            return
        run = summaries[-1].parent
        summary = json.loads(summaries[-1].read_text())
        manifest = json.loads((run / "manifest.json").read_text())
        self.text = (run / "summary.txt").read_text()
        services = {each["Name"].lstrip("/"): service for service, each in self.project.containers().items()}
        self.shown = {services[each["container"]]: each["service"] for each in manifest.get("containers") or []}
        self.services = {each["node"]: services[each["container"]] for each in manifest.get("containers") or []}
        if self.shape.fails_over:
            self.check_exit_code(last.returncode, summary)

        kills = [(time, service) for time, action, service in self.events if action == "kill"]
        self.check_containers(kills)
        if is_triggered:
            starts = [(float(line), None) for log in self.directory.glob("triggers") for line in log.read_text().split()]
        else:
            starts = kills
        attempts = summary["failovers"]["attempts"]
        self.expect(len(attempts) == len(starts) > 0, f"{len(attempts)} failovers were reported, but {len(starts)} begun")
        self.expect(len(starts) == count or not self.shape.fails_over, f"{len(starts)} of {count} failovers were begun")
        ends = [time for time, _ in starts[1:]] + [math.inf]
        for attempt, (start, victim), end in zip(attempts, starts, ends):
            self.check_failover(attempt, summary["outages"], victim, self.application.outage(start, end), is_timed)
            outages = {kind: self.application.outage(start, end, [kind]) for kind in KINDS}
            self.rows.append("  " + ", ".join(f"{kind} connections {each.seconds:.2f} s" for kind, each in outages.items() if each))
        self.expect(self.shape.may_lose or "split_brains" not in summary, "it reports a split brain in a store that fences its primary")
        self.expect(not summary["final_state"]["down"], "it says that it leaves a container down")
        self.check_losses(sum(attempt.get("lost_writes") or 0 for attempt in attempts))

    def check_secrecy(self):
        for path in self.directory.rglob("*"):
            if path.is_file():
                content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
                self.expect(PASSWORD.encode() not in content, f"the password is in {path}")

    def check_containers(self, kills):
        opening = " ".join(self.text.strip().split("\n\n")[0].split())
        containers = self.project.containers()
        self.expect(all(victim in self.shape.nodes for _, victim in kills), f"it killed a neighbour: {kills}")
        self.expect(all(containers[node]["State"]["Running"] for node in self.shape.nodes), "a node is still down")
        says_nobody = "nobody took over" in opening.lower()
        self.expect(says_nobody != self.shape.fails_over, f"the answer is wrong about a successor: {opening}")
        exited = {service for _, action, service in self.events if action == "die"}
        if self.shape.application in exited:
            self.expect(f"{self.shape.application} " in opening, f"the answer omits that {self.shape.application} exited")

    def check_failover(self, attempt, run_outages, victim, outage, is_timed):
        if outage is None:
            self.errors.append("the application's writes never succeeded again")
            return
        primary, successor = (self.service_of(attempt.get(role)) for role in ("primary", "successor"))
        seconds = (attempt.get("writes_down_ns") or 0) / 1e9
        self.rows.append(f"harness: {primary} to {successor or 'nobody'}, {seconds:.2f} s; "
                         f"application: {outage.before} to {outage.after}, {outage.seconds:.2f} s")
        self.expect(victim in (None, primary), f"it killed {victim}, not {primary}")
        if outage.before in self.shape.nodes:
            truth = (outage.before, outage.after if outage.after != outage.before else None)
            self.expect((primary, successor) == truth, f"failover {attempt['fault_id']} names other nodes than the application")
            self.expect(victim is None or self.shown.get(victim, victim) in self.text, f"the summary does not name {victim}")
        # The application reports its longest gap, and the harness adds up all pieces.
        lengths = [seconds] + [run_outages[index]["write_ns"] / 1e9 for index in attempt["outages"][:1]]
        is_close = min(abs(each - outage.seconds) for each in lengths) <= max(TOLERANCE_SECONDS, RELATIVE_TOLERANCE * outage.seconds)
        self.expect(is_close or not is_timed, f"the outage of failover {attempt['fault_id']} differs from the application's")

    def check_exit_code(self, code, summary):
        has_lost = summary["check"].get("lost_writes") or summary["check"].get("suspect_writes")
        self.expect(code == (1 if has_lost else 0), f"exit code {code}: {summary['verdict_reason']}")

    def check_losses(self, reported):
        lost = self.application.lost()
        counts = ", ".join(f"{sum(ack.kind == kind for ack in lost or [])} over {kind} connections" for kind in KINDS)
        self.rows.append(f"lost writes: harness {reported}; application {'cannot tell' if lost is None else counts}")
        if lost:
            servers = ", ".join(sorted({ack.primary for ack in lost}))
            self.rows.append(f"  acknowledged by {servers}, after at least {min(ack.seconds for ack in lost):.2f} s")
        self.expect(reported > 0 or not lost, "it missed lost writes")
        self.expect(reported == 0 or self.shape.may_lose, "it reports lost writes in a store that keeps them")

    def service_of(self, name):
        """Translates a node such as n0, or a server's address behind a proxy."""
        by_address = {address: service for service, address in self.project.addresses.items()}
        return name and (self.services.get(name) or by_address.get(name.split(":")[0].split("/")[0], name))
