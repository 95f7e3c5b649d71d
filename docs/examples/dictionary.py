#!/usr/bin/env python3
"""A store in sixty lines: a dictionary behind standard input and output.

    dictionary.py            answers as a store should
    dictionary.py --stale    each hundredth read gives what the key held before its last write
"""
import json
import sys

STALE = "--stale" in sys.argv
now, before = {}, {}
reads = 0


def write(key, value):
    before[key] = now.get(key)
    now[key] = value


def read(key):
    global reads
    reads += 1
    return (before if STALE and reads % 100 == 0 and key in before else now).get(key)


def step(kind, key, value):
    if kind == "append":
        write(key, now.get(key, []) + [value])
    return [kind, key, read(key) if kind == "r" else value]


def answer(request):
    kind, key = request["type"], request.get("key")
    if kind == "read":
        return {"type": "read_ok", "value": read(key)}
    if kind == "write":
        write(key, request["value"])
    elif kind == "delete":
        write(key, None)
    elif kind == "cas":
        if now.get(key) is None and not request.get("create_if_not_exists"):
            return {"type": "error", "code": 20, "text": "no such key"}
        if now.get(key) != request["from"]:
            return {"type": "error", "code": 22, "text": "it holds another value"}
        write(key, request["to"])
    elif kind == "txn":
        return {"type": "txn_ok", "txn": [step(*each) for each in request["txn"]]}
    elif kind != "init":
        return {"type": "error", "code": 10, "text": "not supported: " + kind}
    return {"type": kind + "_ok"}


for line in sys.stdin:
    message = json.loads(line)
    body = answer(message["body"])
    body["in_reply_to"] = message["body"]["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
