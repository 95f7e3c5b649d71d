#!/usr/bin/env python3
"""A small store on Raft, and its client. Every request goes through the log; the node that was asked answers from
its own copy once it has applied it.

    replicated_store.py ID PORT PEER_PORT PEERS DIRECTORY PLANT    a node
    replicated_store.py                                            the client, which passes requests on

PLANT is correct, or one bug:
    early-answer     the log is synced in the background
    stale-leader     whoever believes that it leads answers reads at once
    racing-cas       the leader compares when a request arrives, and logs a plain write
    missed-writes    a restarted node does not apply what was committed while it was away
    undead-delete    recovery skips deletes
"""
import asyncio
import itertools
import json
import os
import random
import sys
import threading
import time
import zlib

SYNCED = b"synced\n"
MAX_LINE = 1 << 26


def line_of(message):
    return json.dumps(message).encode() + b"\n"


def say(text):
    print(text, flush=True)


class Disk:
    """Records with checksums. A mark follows each sync, which tells damage from a torn tail."""

    def __init__(self, directory, is_lazy):
        self.file = os.open(os.path.join(directory, "log"), os.O_RDWR | os.O_CREAT | os.O_APPEND)
        self.records, self.unwritten, self.is_lazy = [], [], is_lazy
        data, good = os.read(self.file, 1 << 30), 0
        for line in data.splitlines(keepends=True):
            if line != SYNCED:
                if line[:9] != b"%08x " % zlib.crc32(line[9:]) or not line.endswith(b"\n"):
                    break
                self.records.append(json.loads(line[9:]))
            good += len(line)
        if SYNCED in data[good:]:
            sys.exit(f"the log is damaged at offset {good}")
        os.ftruncate(self.file, good)
        self.sync()
        os.fsync(os.open(directory, os.O_RDONLY))
        if is_lazy:
            threading.Thread(target=self.sync_often, daemon=True).start()

    def add(self, *record):
        line = line_of(record)
        self.unwritten.append(b"%08x " % zlib.crc32(line) + line)

    def flush(self):
        if self.unwritten:
            os.write(self.file, b"".join(self.unwritten))
            self.unwritten = []
            if not self.is_lazy:
                self.sync()
                os.write(self.file, SYNCED)

    def sync(self):
        try:
            os.fdatasync(self.file)
        except OSError as error:
            say(f"the disk fails: {error}")
            os._exit(74)

    def sync_often(self):
        while True:
            time.sleep(0.05)
            self.sync()


class Link:
    """A connection that is made again whenever it breaks; what is sent meanwhile is dropped."""

    def __init__(self, address, receive=None):
        self.writer = None
        self.task = asyncio.create_task(self.keep(*address.rsplit(":", 1), receive))

    async def keep(self, host, port, receive):
        while True:
            try:
                reader, self.writer = await asyncio.open_connection(host, int(port), limit=MAX_LINE)
                while (line := await reader.readline()).endswith(b"\n"):
                    receive(json.loads(line))
            except OSError:
                pass
            if self.writer:
                self.writer.close()
            self.writer = None
            await asyncio.sleep(0.05)

    def write(self, line):
        if self.writer and not self.writer.is_closing() and self.writer.transport.get_write_buffer_size() < 1 << 20:
            self.writer.write(line)


class Node:
    def __init__(self, me, peers, directory, plant):
        self.me, self.plant = me, plant
        self.disk = Disk(directory, plant == "early-answer")
        self.term, self.vote, self.log = 0, None, [(0, None)]
        for kind, first, second in self.disk.records:
            if kind == "term":
                self.term, self.vote = first, second
            else:
                self.log[first:] = [second]
        self.recovered, self.missed = len(self.log), None
        self.links = {peer: Link(address) for peer, address in enumerate(peers) if peer != me}
        self.majority = len(peers) // 2 + 1
        self.leader, self.votes, self.next, self.match = None, set(), {}, {}
        self.commit, self.applied, self.values, self.waiting = 0, 0, {}, {}
        self.tickets = itertools.count(random.getrandbits(60))
        self.outbox, self.is_due = [], False
        self.wait_for_leader()
        say(f"started in term {self.term} with {self.recovered - 1} entries")

    def wait_for_leader(self):
        self.deadline = time.monotonic() + random.uniform(0.5, 1)

    def enter(self, term, vote):
        if term > self.term:
            if self.leader == self.me:
                say(f"steps down in term {term}")
            self.leader, self.votes = None, set()
        self.term, self.vote = term, vote
        self.disk.add("term", term, vote)

    def append(self, index, entry):
        self.log[index:] = [entry]
        self.disk.add("entry", index, entry)

    def send(self, peer, kind, *fields):
        self.outbox.append((self.links[peer], line_of([kind, self.me, self.term, *fields])))

    def flush_soon(self):
        if not self.is_due:
            self.is_due = True
            asyncio.get_running_loop().call_later(0.002, self.flush)

    def flush(self, is_heartbeat=False):
        """Nothing leaves the node before its log is on the disk."""
        self.is_due = False
        self.disk.flush()
        if self.leader == self.me:
            index = sorted([len(self.log) - 1, *self.match.values()])[-self.majority]
            if index > self.commit and self.log[index][0] == self.term:
                self.commit, is_heartbeat = index, True
            for peer, first in self.next.items():
                if (entries := self.log[first:first + 1000]) or is_heartbeat:
                    self.send(peer, "append", first - 1, self.log[first - 1][0], entries, self.commit)
                    self.next[peer] += len(entries)
        while self.applied < self.commit:
            self.applied += 1
            if request := self.log[self.applied][1]:
                answer = self.apply(request, self.applied)
                if client := self.waiting.pop(request["ticket"], None):
                    self.answer(client, request, answer)
        outbox, self.outbox = self.outbox, []
        for receiver, line in outbox:
            receiver.write(line)

    def answer(self, client, request, answer):
        if not client.is_closing():
            self.outbox.append((client, line_of({**answer, "in_reply_to": request["msg_id"]})))

    def apply(self, request, index):
        kind, key = request["type"], request["key"]
        if kind == "read":
            return {"type": "read_ok", "value": self.values.get(key)}
        if kind == "cas" and not request.get("matched", self.matches(request)):
            return {"type": "error", "code": 22, "text": "another value"}
        if self.plant == "missed-writes" and index in (self.missed or ()):
            pass
        elif kind != "delete":
            self.values[key] = request["to" if kind == "cas" else "value"]
        elif self.plant != "undead-delete" or index >= self.recovered:
            self.values.pop(key, None)
        return {"type": kind + "_ok"}

    def matches(self, request):
        return self.values.get(request["key"]) == (None if request.get("create_if_not_exists") else request["from"])

    def is_current(self):
        return self.leader is not None and self.log[self.applied][0] == self.term

    def tick(self):
        if self.leader != self.me and time.monotonic() > self.deadline:
            self.enter(self.term + 1, self.me)
            self.wait_for_leader()
            for peer in self.links:
                self.send(peer, "elect", [self.log[-1][0], len(self.log)])
            self.votes = {self.me}
            self.on_vote(self.me, self.term)
        self.flush(is_heartbeat=True)

    def on_elect(self, peer, term, last):
        if term == self.term and self.vote in (None, peer) and last >= [self.log[-1][0], len(self.log)]:
            self.enter(term, peer)
            self.wait_for_leader()
            self.send(peer, "vote")

    def on_vote(self, peer, term):
        if term == self.term and self.votes and self.leader is None:
            self.votes.add(peer)
            if len(self.votes) >= self.majority:
                say(f"leads in term {term}")
                self.leader = self.me
                self.next, self.match = dict.fromkeys(self.links, len(self.log)), dict.fromkeys(self.links, 0)
                self.append(len(self.log), (term, None))

    def on_append(self, peer, term, before, before_term, entries, commit):
        if term < self.term:
            return self.send(peer, "appended", False, self.commit)
        if self.leader != peer:
            say(f"follows n{peer} in term {term}")
        self.leader = peer
        self.wait_for_leader()
        if self.missed is None:
            self.missed = range(self.recovered, commit + 1) if self.recovered > 1 else ()
        if before >= len(self.log) or self.log[before][0] != before_term:
            return self.send(peer, "appended", False, len(self.log) - 1 if before >= len(self.log) else self.commit)
        for index, entry in enumerate(entries, before + 1):
            if index >= len(self.log) or self.log[index][0] != entry[0]:
                self.append(index, entry)
        self.commit = max(self.commit, min(commit, before + len(entries)))
        return self.send(peer, "appended", True, before + len(entries))

    def on_appended(self, peer, term, is_taken, index):
        if term == self.term and self.leader == self.me:
            if is_taken:
                self.match[peer] = max(self.match[peer], index)
            else:
                self.next[peer], self.match[peer] = min(index + 1, self.next[peer]), min(index, self.match[peer])

    def on_propose(self, _peer, _term, request):
        if self.leader == self.me:
            if self.plant == "racing-cas" and request["type"] == "cas":
                request["matched"] = self.matches(request)
            self.append(len(self.log), (self.term, request))

    def from_peer(self, line, _writer):
        kind, peer, term, *fields = json.loads(line)
        if term > self.term:
            self.enter(term, None)
        getattr(self, "on_" + kind)(peer, term, *fields)

    def from_client(self, line, client):
        if line == b"status\n":
            role = "leader" if self.leader == self.me else "follower"
            client.write(f"{role} {self.term} {'ready' if self.is_current() else 'behind'}\n".encode())
            return client.close()
        request = {**json.loads(line), "ticket": next(self.tickets)}
        if self.leader is None:
            return self.answer(client, request, {"type": "error", "code": 11, "text": "no leader"})
        if self.plant == "stale-leader" and request["type"] == "read" and self.leader == self.me and self.is_current():
            return self.answer(client, request, self.apply(request, None))
        self.waiting[request["ticket"]] = client
        if self.leader == self.me:
            return self.on_propose(self.me, self.term, request)
        return self.send(self.leader, "propose", request)

    async def listen(self, port, handle):
        async def serve(reader, writer):
            try:
                while (line := await reader.readline()).endswith(b"\n"):
                    handle(line, writer)
                    self.flush_soon()
            except OSError:
                pass
            writer.close()

        return await asyncio.start_server(serve, "127.0.0.1", int(port), limit=MAX_LINE)


async def run_node(me, port, peer_port, peers, directory, plant):
    node = Node(int(me), peers.split(","), directory, plant)
    async with await node.listen(peer_port, node.from_peer), await node.listen(port, node.from_client):
        while True:
            await asyncio.sleep(0.1)
            node.tick()


async def run_client():
    def answer(body):
        print(json.dumps({"src": "n1", "dest": "c1", "body": body}), flush=True)

    requests, links = asyncio.StreamReader(limit=MAX_LINE), []
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(requests), sys.stdin)
    while line := await requests.readline():
        request = json.loads(line)["body"]
        if request["type"] == "init":
            links = [Link(address, answer) for address in request["nodes"]]
            await asyncio.sleep(0.05)
            answer({"type": "init_ok", "in_reply_to": request["msg_id"]})
        elif connected := [link for link in links if link.writer]:
            random.choice(connected).write(line_of(request))
        else:
            answer({"type": "error", "code": 11, "text": "no node is reached", "in_reply_to": request["msg_id"]})


if sys.argv[1:] == ["--version"]:
    say("replicated_store 1.0")
else:
    asyncio.run(run_node(*sys.argv[1:]) if sys.argv[1:] else run_client())
