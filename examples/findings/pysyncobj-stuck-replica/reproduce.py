"""reproduce.py WRITES: a deposed leader of PySyncObj catches up on 10 writes, but not on 200. Needs no harness."""
import socket
import sys
import time

from pysyncobj import SyncObj, SyncObjConf
from pysyncobj.batteries import ReplDict


class Node:
    def __init__(self, address, addresses):
        self.rows = ReplDict()
        others = [each for each in addresses if each != address]
        self.raft = SyncObj(address, others, SyncObjConf(autoTick=False, connectionRetryTime=0.2), consumers=[self.rows])


def free_address():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return "127.0.0.1:%d" % probe.getsockname()[1]


def run(nodes, seconds, until=lambda: False):
    """All other nodes are paused meanwhile."""
    end = time.time() + seconds
    while time.time() < end and not until():
        for node in nodes:
            node.raft.doTick(0.002)


def elect(nodes):
    run(nodes, 30, lambda: any(node.raft._isLeader() for node in nodes))
    run(nodes, 1)
    return next(node for node in nodes if node.raft._isLeader())


addresses = [free_address() for _ in range(3)]
nodes = [Node(address, addresses) for address in addresses]
old = elect(nodes)
rest = [node for node in nodes if node is not old]
new = elect(rest)
for key in range(int(sys.argv[1])):
    new.rows.set(key, "x" * 1000)
run(rest, 5)

# The old leader wakes alone, and takes writes that it cannot commit.
for value in range(5):
    old.rows.set("never committed", value)
run([old], 0.1)

# After one more election, the leader must search for the point where their logs part.
run([node for node in rest if node is not new], 2)
elect(rest)
run(nodes, 40, lambda: len(old.rows) == len(new.rows))
print("the old leader has", len(old.rows), "of", len(new.rows), "keys")
