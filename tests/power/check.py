#!/usr/bin/env python3
"""Checks the fault power-off against correct and broken stores; see docs/design/power-failures.md.

bugs      Each store with a bug is INVALID in at least nine of ten runs.
correct   Each correct store is VALID in every run, plain and torn.
"""
import argparse
import collections
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
import stores

BUGS = [f"{name}:{bug}" for name, store in stores.STORES.items() for bug in store.BUGS]
NODES_OF_SERVERS = {"etcd": 3, "postgres": 1, "redis": 1, "raft": 3, "ecc": 5}


def system_of(store, scratch):
    if store in NODES_OF_SERVERS:
        return ["--system", store, "--nodes", str(NODES_OF_SERVERS[store])]
    description = scratch / (store.replace(":", "-") + ".json")
    description.write_text(json.dumps({
        "promises": "linearizable", "nodes": 1, "levels": {"fsync": []}, "client": "resp",
        "start": {"program": sys.executable, "arguments": [stores.__file__, "serve", store, "{data}", "{port}"]},
    }))
    return ["--system", description]


def verdict_of(store, tearing, seed, expected, options, scratch):
    """Keeps and shows a run that does not end as expected."""
    results = Path(tempfile.mkdtemp(dir=scratch))
    # Where a start is slow, the next power failure finds the node still down.
    faults = ["--fault", f"power-off:all@1s for 300ms {tearing}"]
    if options.seconds > 3:
        faults += ["--fault", f"power-off:all@3s for 300ms every 2s {tearing} if possible"]
    run = subprocess.run([
        options.harness, "run", *system_of(store, scratch), "--durability", "fsync", "--workload", "set",
        "--rate", "200", "--records", "100", "--value-size", "1KiB", "--warmup", "0s", "--max-lag", "10s",
        "--duration", f"{options.seconds}s", "--seed", str(seed), "--allow-outage", "--no-report", *faults,
        "--timeout", "10s", "--results", results,
    ], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    verdict = f"exit code {run.returncode}"
    for path in results.glob("*/summary.json"):
        verdict = json.loads(path.read_text())["verdict"].upper()
    if verdict == expected:
        shutil.rmtree(results)
    else:
        print(f"{store} {tearing}, seed {seed}:\n{run.stdout}", flush=True)
    return verdict


def series(cases, expected, least_share, options, scratch):
    """Goes round by round, so that all stores have had the same runs whenever it is stopped."""
    counts = {case: collections.Counter() for case in cases}
    for seed in range(options.seed, options.seed + options.runs):
        for (store, tearing), verdicts in counts.items():
            verdicts[verdict_of(store, tearing, seed, expected, options, scratch)] += 1
            print(f"seed {seed}, {store}, {tearing or 'plain'}: {dict(verdicts)}", flush=True)
    return all(verdicts[expected] >= least_share * options.runs for verdicts in counts.values())


def bugs(options, scratch):
    return series([(store, "") for store in options.only or BUGS], "INVALID", 0.9, options, scratch)


def correct(options, scratch):
    names = options.only or [*stores.STORES, *NODES_OF_SERVERS]
    # Redis does not survive a torn log: see examples/findings/redis-torn-log.
    cases = [(store, "") for store in names] + [(store, "tearing 50%") for store in names if store != "redis"]
    return series(cases, "VALID", 1, options, scratch)


def main():
    checks = {"bugs": bugs, "correct": correct}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("check", choices=checks)
    parser.add_argument("--harness", default="harness", help="the program")
    parser.add_argument("--runs", type=int, default=10, help="of each store")
    parser.add_argument("--seconds", type=int, default=10, help="of each run")
    parser.add_argument("--seed", type=int, default=1, help="of the first round")
    parser.add_argument("--only", nargs="+", metavar="STORE", choices=[*BUGS, *stores.STORES, *NODES_OF_SERVERS])
    options = parser.parse_args()
    scratch = Path(tempfile.mkdtemp(prefix="testbed-power-"))
    if not checks[options.check](options, scratch):
        sys.exit(f"The check failed. Its files are in {scratch}.")
    shutil.rmtree(scratch)


if __name__ == "__main__":
    main()
