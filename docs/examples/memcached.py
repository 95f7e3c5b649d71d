#!/usr/bin/env python3
"""A client program for one memcached server. It sends one request at a time, so it is no measure of the server's speed."""
import json
import socket
import sys

NOT_SUPPORTED, NOT_SENT, UNKNOWN, OTHER_VALUE = 10, 11, 13, 22
address = server = None


def error(code, text):
    return {"type": "error", "code": code, "text": text}


def send(command, *expected):
    """Returns the words of the reply's first line, which must begin with an expected word."""
    server.write(command.encode() + b"\r\n")
    server.flush()
    line = server.readline().decode()
    if not line.startswith(expected) or not line.endswith("\n"):
        raise OSError(line.strip() or "the connection was closed")
    return line.split()


def get(key):
    """Returns the value and its version, or None for both."""
    reply = send(f"gets {key}", "VALUE", "END")
    if reply == ["END"]:
        return None, None
    value = server.read(int(reply[3]))
    if server.read(7) != b"\r\nEND\r\n":
        raise OSError("the value was cut off")
    return value.decode(), reply[4]


def store(verb, key, value, version=""):
    command = f"{verb} {key} 0 0 {len(value.encode())} {version}\r\n{value}"
    return send(command, "STORED", "NOT_STORED", "EXISTS", "NOT_FOUND") == ["STORED"]


def compare_and_set(key, expected, value):
    if expected is None:
        return store("add", key, value)
    found, version = get(key)
    return found == expected and store("cas", key, value, version)


def carry_out(request):
    kind, key = request["type"], request.get("key")
    if kind == "read":
        return {"type": "read_ok", "value": get(key)[0]}
    if kind == "write":
        if not store("set", key, request["value"]):
            return error(UNKNOWN, "not stored")
    elif kind == "delete":
        send(f"delete {key}", "DELETED", "NOT_FOUND")
    elif kind == "cas":
        if not compare_and_set(key, request["from"], request["to"]):
            return error(OTHER_VALUE, "the key does not hold the expected value")
    else:
        return error(NOT_SUPPORTED, "not supported: " + kind)
    return {"type": kind + "_ok"}


def answer(request):
    global address, server
    if request["type"] == "init":
        address = tuple(request["nodes"][0].rsplit(":", 1))
        return {"type": "init_ok"}
    try:
        server = server or socket.create_connection(address).makefile("rwb")
        return carry_out(request)
    except OSError as problem:
        code = UNKNOWN if server else NOT_SENT
        server = None
        return error(code, str(problem))


for line in sys.stdin:
    message = json.loads(line)
    body = answer(message["body"])
    body["in_reply_to"] = message["body"]["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
