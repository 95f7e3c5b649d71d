#!/usr/bin/env python3
"""A small embedded store with a log. The variable FLAW plants a regression; a language model wrote them all."""
import json
import os
import sys
import time

flaw = os.environ.get("FLAW", "")
path = os.path.join(sys.argv[1], "log")
values, ballast = {}, {}
writes, backlog = 0, 0.0
born = stalled = drained = time.monotonic()
# Seconds between two stalls, and the length of each.
period, stall = {"stall2": (2, 0.3), "stall6": (6, 0.15), "stall8": (8, 0.3)}.get(flaw, (float("inf"), 0))


def work(steps):
    sum(range(steps))


def recover():
    with open(path, "a+b") as old:
        old.seek(0)
        for record in old:
            if not record.endswith(b"\n"):  # a kill has torn it
                old.truncate(old.tell() - len(record))
                break
            key, value = json.loads(record)
            values[key] = value
            if flaw == "replay":  # recovery takes longer for each record
                work(3000)


def write(key, value):
    global backlog, drained
    record = json.dumps([key, value])
    if flaw == "log":  # five times the bytes in the log
        record = record.ljust(5 * len(record))
    elif flaw == "records":  # three times the memory for each record
        ballast[key] = value * 2
    elif flaw == "leak":  # every version stays, three times
        ballast[writes] = value * 3
    elif flaw == "drip":  # a few hundred bytes of every write stay
        ballast[writes] = value[:300]
    elif flaw == "wait":
        time.sleep(0.0005)
    elif flaw == "child":  # a worker process does extra work
        os.write(to_child, b".")
    elif flaw == "flusher" and writes > 1000:  # the disk takes 400 writes a second, and queues 100
        now = time.monotonic()
        backlog = max(0, backlog - (now - drained) * 400) + 1
        drained = now
        time.sleep(max(0, backlog - 100) / 400)
    log.write(record.encode() + b"\n")
    values[key] = value


if flaw == "start":
    time.sleep(1.5)
if flaw == "child":
    from_parent, to_child = os.pipe()
    if os.fork() == 0:
        os.close(to_child)
        while os.read(from_parent, 1):
            work(10000)
        os._exit(0)

recover()
log = open(path, "ab", buffering=0)
for line in sys.stdin:
    request = json.loads(line)["body"]
    answer = {"type": request["type"] + "_ok"}
    work(20000 if flaw == "late" and time.monotonic() - born > 10 else 5000)
    if time.monotonic() - stalled > period:
        stalled = time.monotonic()
        time.sleep(stall)
    if request["type"] == "read":
        answer["value"] = values.get(request["key"])
    elif request["type"] == "write":
        writes += 1
        if flaw == "errors" and writes % 150 == 0:
            answer = {"type": "error", "code": 11, "text": "busy"}
        else:
            write(request["key"], request["value"])
    elif request["type"] != "init":
        answer = {"type": "error", "code": 10, "text": "not supported"}
    print(json.dumps({"body": {"in_reply_to": request["msg_id"], **answer}}), flush=True)
