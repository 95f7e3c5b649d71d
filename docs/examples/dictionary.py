#!/usr/bin/env python3
"""A store in fifty lines: a dictionary behind standard input and output, as docs/guides/write-a-client.md describes.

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


def answer(request):
    global reads
    kind, key = request["type"], request.get("key")
    if kind == "read":
        reads += 1
        seen = before if STALE and reads % 100 == 0 and key in before else now
        return {"type": "read_ok", "value": seen.get(key)}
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
    elif kind != "init":
        return {"type": "error", "code": 10, "text": "not supported: " + kind}
    return {"type": kind + "_ok"}


for line in sys.stdin:
    message = json.loads(line)
    body = answer(message["body"])
    body["in_reply_to"] = message["body"]["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
