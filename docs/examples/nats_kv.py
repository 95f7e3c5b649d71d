#!/usr/bin/env python3
"""A client program for the key-value store of NATS JetStream.

    nats_kv.py             reads as NATS clients do: any replica answers, and may be behind
    nats_kv.py --leader    has the leader of the bucket answer

NATS does not promise that a read sees the last write when replicas answer
(docs.nats.io, "Key/Value Store"): the checker finds such reads.
"""
import asyncio
import base64
import json
import os
import sys

BUCKET = "testbed"
INBOX = f"_INBOX.testbed{os.getpid()}"
LEADER = "--leader" in sys.argv
NO_MESSAGE_FOUND = 10037


class Nats:
    """One connection; requests are answered on subjects of their own."""

    def __init__(self):
        self.writer, self.waiting, self.last = None, {}, 0

    async def connect(self, nodes):
        """Stays connected to the first node that answers, and finds another when it is gone."""
        while True:
            for node in nodes:
                host, port = node.rsplit(":", 1)
                try:
                    reader, self.writer = await asyncio.open_connection(host, int(port), limit=1 << 26)
                    hello = {"verbose": False, "headers": True, "no_responders": True}
                    self.writer.write(b"CONNECT " + json.dumps(hello).encode() + f"\r\nSUB {INBOX}.* 1\r\n".encode())
                    await self.read(reader)
                except (OSError, asyncio.IncompleteReadError) as gone:
                    print(f"{node}: {gone or 'connection closed'}", file=sys.stderr, flush=True)
                self.writer = None
                for answer in self.waiting.values():
                    if not answer.done():
                        answer.set_exception(ConnectionError("connection lost"))
                self.waiting.clear()
            await asyncio.sleep(0.05)

    async def read(self, reader):
        while line := (await reader.readuntil(b"\r\n")).split():
            if line[0] == b"PING":
                self.writer.write(b"PONG\r\n")
            elif line[0] in (b"MSG", b"HMSG"):
                data = await reader.readexactly(int(line[-1]) + 2)
                size = int(line[-2]) if line[0] == b"HMSG" else 0
                answer = self.waiting.pop(int(line[1].split(b".")[-1]), None)
                if answer and not answer.done():
                    answer.set_result((data[:size].decode(), data[size:-2]))

    async def ask(self, subject, data=b"", header=""):
        """Headers and data of the answer."""
        if not self.writer:
            raise BlockingIOError("not connected")
        self.last += 1
        answer = self.waiting[self.last] = asyncio.get_running_loop().create_future()
        head = f"NATS/1.0\r\n{header}\r\n".encode()
        self.writer.write(
            f"HPUB {subject} {INBOX}.{self.last} {len(head)} {len(head) + len(data)}\r\n".encode()
            + head + data + b"\r\n")
        return await answer


def error(code, text):
    return {"type": "error", "code": code, "text": text}


async def read(nats, subject):
    if LEADER:
        headers, data = await nats.ask(
            f"$JS.API.STREAM.MSG.GET.KV_{BUCKET}", json.dumps({"last_by_subj": subject}).encode())
        if data:
            reply = json.loads(data)
            found = reply.get("message", {})
            headers = base64.b64decode(found.get("hdrs", "")).decode() or "NATS/1.0"
            data = base64.b64decode(found.get("data", ""))
            if "error" in reply:
                # "Stream not found" is a 404, too, and says nothing about the key.
                if reply["error"].get("err_code") != NO_MESSAGE_FOUND:
                    return error(11, reply["error"].get("description"))
                return {"type": "read_ok", "value": None}
    else:
        headers, data = await nats.ask(f"$JS.API.DIRECT.GET.KV_{BUCKET}.{subject}")
    # "NATS/1.0", and behind it a number if there is no value: only 404 says that the key has none.
    status = headers.split("\r\n")[0].split()[1:]
    if status and status[0] != "404":
        return error(11, " ".join(status))
    absent = bool(status) or "KV-Operation: DEL" in headers
    return {"type": "read_ok", "value": None if absent else data.decode()}


async def write(nats, subject, kind, value=""):
    header = "KV-Operation: DEL\r\n" if kind == "delete" else ""
    headers, data = await nats.ask(subject, value.encode(), header)
    if headers.startswith("NATS/1.0 503"):
        return error(11, "no responders")
    reply = json.loads(data)
    return error(13, reply["error"]["description"]) if "error" in reply else {"type": kind + "_ok"}


async def start(nats, nodes):
    """Makes the bucket as NATS' own tools do, with a copy on every node up to five."""
    bucket = {
        "name": "KV_" + BUCKET, "subjects": [f"$KV.{BUCKET}.>"], "max_msgs_per_subject": 1,
        "num_replicas": min(len(nodes), 5), "allow_direct": True, "allow_rollup_hdrs": True,
        "deny_delete": True, "discard": "new", "storage": "file", "retention": "limits"}
    while True:
        try:
            _, data = await asyncio.wait_for(
                nats.ask("$JS.API.STREAM.CREATE.KV_" + BUCKET, json.dumps(bucket).encode()), 5)
            reply = json.loads(data or b'{"error": {"description": "JetStream is not ready"}}')
            if "error" not in reply:
                return {"type": "init_ok"}
            print(reply["error"]["description"], file=sys.stderr, flush=True)
        except (OSError, asyncio.TimeoutError):
            pass
        await asyncio.sleep(0.1)


async def answer(nats, message):
    request = message["body"]
    kind, subject = request["type"], f"$KV.{BUCKET}.{request.get('key')}"
    try:
        if kind == "init":
            asyncio.get_running_loop().create_task(nats.connect(request["nodes"]))
            body = await start(nats, request["nodes"])
        elif kind == "read":
            body = await read(nats, subject)
        elif kind in ("write", "delete"):
            body = await write(nats, subject, kind, request.get("value", ""))
        else:
            body = error(10, "not supported: " + kind)
    except BlockingIOError as unsent:
        body = error(11, str(unsent))
    except ConnectionError as lost:
        body = error(13, str(lost))
    body["in_reply_to"] = request["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)


async def main():
    nats, loop = Nats(), asyncio.get_running_loop()
    lines = asyncio.StreamReader(limit=1 << 26)
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    running = set()
    while line := await lines.readline():
        task = loop.create_task(answer(nats, json.loads(line)))
        running.add(task)
        task.add_done_callback(running.discard)

asyncio.run(main())
