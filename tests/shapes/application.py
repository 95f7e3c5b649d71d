"""An ordinary application that writes beside the harness. It tells who was primary, how long writes were down, and
which were lost."""
import contextlib
import itertools
import threading
import time
from collections import namedtuple

PERIOD = 0.05
MAX_ATTEMPTS = 400
MAX_IDLE = 3
KINDS = ("kept", "new")

Ack = namedtuple("Ack", "time kind shard key primary seconds")
Outage = namedtuple("Outage", "start seconds before after")


class Application:
    """Requests take turns between kept connections and new ones. Each has its own thread, as in a web server, so one that
    hangs delays no other."""

    def __init__(self, store):
        self.store = store
        self.acks = []
        self.idle = []
        self.shared = store.connect() if store.has_pool else None
        self.room = threading.Semaphore(MAX_ATTEMPTS)
        self.stopping = threading.Event()
        self.arrivals = threading.Thread(target=self.arrive)

    def __enter__(self):
        self.arrivals.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.arrivals.join()

    def arrive(self):
        for number, kind in enumerate(itertools.cycle(KINDS)):
            if self.stopping.wait(PERIOD):
                return
            shards = self.store.shards
            for shard in shards if kind == "kept" else [shards[number // 2 % len(shards)]]:
                if self.room.acquire(blocking=False):
                    threading.Thread(target=self.attempt, args=[kind, shard, f"{shard}-{number}"], daemon=True).start()

    def attempt(self, kind, shard, key):
        began = time.time()
        with contextlib.suppress(Exception), self.kept() if kind == "kept" else self.new() as connection:
            if primary := self.store.write(connection, shard, key):
                self.acks.append(Ack(time.time(), kind, shard, key, primary, time.time() - began))
        self.room.release()

    @contextlib.contextmanager
    def new(self):
        connection = self.store.connect()
        try:
            yield connection
        finally:
            self.store.close(connection)

    @contextlib.contextmanager
    def kept(self):
        """Uses the driver's pool if it has one. Otherwise a connection is kept until a request fails on it."""
        if self.store.has_pool:
            yield self.shared
            return
        try:
            connection = self.idle.pop()
        except IndexError:
            connection = self.store.connect()
        with contextlib.ExitStack() as closing:
            closing.callback(self.store.close, connection)
            yield connection
            if len(self.idle) < MAX_IDLE:
                closing.pop_all()
                self.idle.append(connection)

    def gaps(self, kinds):
        """Returns the interval between each two acknowledged writes to a shard."""
        gaps = []
        for shard in self.store.shards:
            acks = sorted(ack for ack in self.acks if ack.shard == shard and ack.kind in kinds)
            gaps += [Outage(a.time, b.time - a.time, a.primary, b.primary) for a, b in zip(acks, acks[1:])]
        return sorted(gaps)

    def outage(self, start, end, kinds=KINDS):
        """Returns the longest gap that ends between two times, with the primaries of the first change then."""
        gaps = [gap for gap in self.gaps(kinds) if start < gap.start + gap.seconds <= end]
        if not gaps:
            return None
        longest = max(gaps, key=lambda gap: gap.seconds)
        change = next((gap for gap in gaps if gap.before != gap.after), longest)
        return change._replace(seconds=longest.seconds)

    def lost(self):
        """Returns the acknowledged writes that the store no longer has, or None if it cannot tell."""
        if self.store.keys is None:
            return None
        acks = list(self.acks)
        with self.new() as connection:
            present = self.store.keys(connection)
        return [ack for ack in acks if ack.key not in present]
