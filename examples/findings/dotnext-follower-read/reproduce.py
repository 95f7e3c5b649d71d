#!/usr/bin/env python3
"""Shows the stale read without the harness: reproduce.py PATH-OF-dotnext-store [TRIES]

One follower misses some writes. The leader dies right after it has acknowledged the last, before the other follower
learns that it is committed. That one is elected, and gives the first its own, older commit index as the read barrier.
"""
import contextlib
import signal
import socket
import subprocess
import sys
import tempfile
import time


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def ask(port, command):
    """The words of the answer; none if the node does not listen yet."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=10) as node:
            node.sendall(f"{command}\r\nQUIT\r\n".encode())
            return node.makefile().read().split()
    except OSError:
        return []


def until(find):
    deadline = time.monotonic() + 60
    while not (found := find()):
        if time.monotonic() > deadline:
            sys.exit("the cluster did not answer within a minute")
        time.sleep(0.002)
    return found


def read(port):
    words = ask(port, "GET key")
    return words[1] if len(words) == 2 and words[0].startswith("$") else None


def is_stale(program, data, nodes):
    ports = free_ports(6)
    addresses = [f"127.0.0.1:{port}" for port in ports[3:]]
    for port, peer, address in zip(ports, ports[3:], addresses):
        nodes[port] = subprocess.Popen(
            [program, f"{data}/{port}", str(port), str(peer), address, ",".join(addresses)], stdout=subprocess.DEVNULL)
    leader = until(lambda: next((port for port in nodes if ask(port, "SET key 0") == ["+OK"]), None))
    followers = [port for port in nodes if port != leader]
    until(lambda: all(read(port) for port in followers))

    nodes[followers[0]].send_signal(signal.SIGSTOP)
    acknowledged = max((value for value in range(1, 11) if ask(leader, f"SET key {value}") == ["+OK"]), default=0)
    nodes[leader].kill()
    nodes[followers[0]].send_signal(signal.SIGCONT)

    value = int(until(lambda: read(followers[0])))
    print(f"{acknowledged} was acknowledged, then a follower read {value}", flush=True)
    return value < acknowledged


def attempt(program):
    nodes = {}
    with tempfile.TemporaryDirectory() as data:
        try:
            return is_stale(program, data, nodes)
        finally:
            for node in nodes.values():
                node.kill()
                node.wait()


if len(sys.argv) not in (2, 3):
    sys.exit(__doc__)
tries = int(sys.argv[2]) if len(sys.argv) == 3 else 5
print(f"stale in {sum(attempt(sys.argv[1]) for _ in range(tries))} of {tries}")
