#!/usr/bin/env python3
"""Shows without Testbed that a deposed leader of a NATS stream answers a read with an old value."""
import base64
import json
import signal
import socket
import subprocess
import sys
import tempfile
import time

HOST = "127.0.0.1"
GET = ("$JS.API.STREAM.MSG.GET.S", '{"last_by_subj":"key"}')


def free_ports(count):
    listeners = [socket.create_server((HOST, 0)) for _ in range(count)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        listener.close()
    return ports


class Connection:
    def __init__(self, port):
        self.socket = socket.create_connection((HOST, port), timeout=2)
        self.lines = self.socket.makefile("rb")
        self.inbox = f"inbox.{time.monotonic_ns()}"
        self.socket.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {self.inbox} 1\r\n'.encode())

    def send(self, subject, body):
        self.socket.sendall(f"PUB {subject} {self.inbox} {len(body)}\r\n{body}\r\n".encode())

    def receive(self):
        for line in self.lines:
            if line.startswith(b"MSG"):
                return json.loads(self.lines.readline())
        raise ConnectionError("the server closed the connection")


def ask(port, subject, body=""):
    """Repeats a request until it succeeds, as it does once there is a leader."""
    for _ in range(60):
        try:
            connection = Connection(port)
            connection.send(subject, body)
            answer = connection.receive()
            if "error" not in answer:
                return answer
        except OSError:
            pass
        time.sleep(0.3)
    sys.exit(f"no answer to {subject}")


def value_of(answer):
    return base64.b64decode(answer["message"]["data"]).decode() if "message" in answer else None


def goes_back(servers, ports):
    ask(ports[0], "key", "old")
    leader = int(ask(ports[0], "$JS.API.STREAM.INFO.S")["cluster"]["leader"])
    other = ports[(leader + 1) % 3]
    to_leader = Connection(ports[leader])
    to_leader.send(*GET)
    to_leader.receive()

    servers[leader].send_signal(signal.SIGSTOP)
    ask(other, "key", "new")
    first = value_of(ask(other, *GET))
    to_leader.send(*GET)
    servers[leader].send_signal(signal.SIGCONT)
    second = value_of(to_leader.receive())
    print(f"read {first!r} from the new leader, and then {second!r} at the old one")
    return (first, second) == ("new", "old")


def main(directory):
    ports = free_ports(6)
    routes = [f"nats://{HOST}:{port}" for port in ports[3:]]
    servers = [subprocess.Popen(
        ["nats-server", "--server_name", str(node), "--addr", HOST, "--port", str(ports[node]), "--jetstream",
         "--store_dir", f"{directory}/{node}", "--cluster_name", "c", "--cluster", routes[node],
         "--routes", ",".join(routes)], stderr=subprocess.DEVNULL) for node in range(3)]
    try:
        ask(ports[0], "$JS.API.STREAM.CREATE.S", '{"name":"S","subjects":["key"],"num_replicas":3}')
        # The read races with the news of the election.
        return any(goes_back(servers, ports) for _ in range(10))
    finally:
        for server in servers:
            server.kill()
            server.wait()


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(0 if main(scratch) else "no read went back in time")
