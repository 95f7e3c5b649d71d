"""An embedded store with a synced log, and one habit that a power failure could judge wrongly.

    habits.py HABIT             the store, in its data directory
    habits.py append DIRECTORY  a tool that adds a letter to the file "tools", and syncs it
"""
import ctypes
import json
import os
import signal
import sys
from pathlib import Path

from stores import Log, sync

IO_URING_SETUP = 425


def append(directory):
    with open(directory + "/tools", "a") as file:
        file.write("x")
    sync(directory + "/tools")


def rename_under_timer(interrupts):
    """Python does not repeat a rename that fails with EINTR."""
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.siginterrupt(signal.SIGALRM, interrupts)
    signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)
    for _ in range(10**6 if interrupts else 5000):
        os.rename("lock", "lock")
    signal.setitimer(signal.ITIMER_REAL, 0)


def has_ring():
    return ctypes.CDLL(None).syscall(IO_URING_SETUP, 1, ctypes.create_string_buffer(120)) >= 0


def start(habit):
    is_recovery = os.path.exists("log")
    store = Log("")
    if habit == "tools" and is_recovery:
        assert Path("tools").read_text() == "xxx"
    elif habit == "interrupted" and is_recovery:
        rename_under_timer(interrupts=True)
    elif habit == "needs-ring" and is_recovery:
        assert has_ring()
    elif habit == "crashes":
        has_ring()
        if is_recovery:
            rename_under_timer(interrupts=False)
            sys.exit("a bug in the recovery")
    elif habit == "unsynced-removal":
        assert not os.path.exists("stale")
        Path("stale").touch()
        sync(".")
        os.unlink("stale")
    return store


def serve(store):
    for line in sys.stdin:
        request = json.loads(line)["body"]
        answer = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
        if request["type"] == "write":
            store.put(request["key"].encode(), request["value"].encode())
        elif request["type"] == "read":
            value = store.get(request["key"].encode())
            answer["value"] = value and value.decode()
        print(json.dumps({"body": answer}), flush=True)


if sys.argv[1] == "append":
    append(sys.argv[2])
else:
    serve(start(sys.argv[1]))
