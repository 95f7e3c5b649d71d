"""A client program (docs/guides/write-a-client.md) whose writes count only once WAITAOF says that they are synced.

WAITAOF blocks its connection and speaks only for that connection's writes, so each request has its own.
"""
import json
import os
import socket
import sys
import threading

address, printing = None, threading.Lock()


def command(*words):
    parts = [word.encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)


def answer(request):
    global address
    kind = request["type"]
    if kind == "init":
        address = tuple(request["nodes"][0].rsplit(":", 1))
        return {"type": "init_ok"}
    if kind not in ("read", "write"):
        return {"type": "error", "code": 10, "text": "not supported"}
    with socket.create_connection(address) as server, server.makefile("rb") as replies:
        if kind == "write":
            server.sendall(command("SET", request["key"], request["value"]) + command("WAITAOF", "1", "0", "0"))
            reply = b"".join(replies.readline() for _ in range(4))
            # Stored; then synced by this server, and by no replica.
            if reply == b"+OK\r\n*2\r\n:1\r\n:0\r\n":
                return {"type": "write_ok"}
        else:
            server.sendall(command("GET", request["key"]))
            reply = replies.readline()
            if reply == b"$-1\r\n":
                return {"type": "read_ok", "value": None}
            if reply.startswith(b"$") and (value := replies.read(int(reply[1:]) + 2)).endswith(b"\r\n"):
                return {"type": "read_ok", "value": value[:-2].decode()}
    return {"type": "error", "code": 13, "text": repr(reply)}


def serve(message):
    try:
        body = answer(message["body"])
    except OSError as error:
        body = {"type": "error", "code": 11 if isinstance(error, ConnectionRefusedError) else 13, "text": str(error)}
    body["in_reply_to"] = message["body"]["msg_id"]
    with printing:
        print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)


for line in sys.stdin:
    threading.Thread(target=serve, args=[json.loads(line)]).start()
os._exit(0)  # Requests that still wait must not keep the program alive.
