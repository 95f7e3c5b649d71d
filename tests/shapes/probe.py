"""Writes to a store beside the harness, and tells who was primary, how long writes were down, and which were lost."""
import contextlib
import itertools
import threading
import time
from collections import namedtuple

PERIOD = 0.05

Ack = namedtuple("Ack", "time shard key primary")
Outage = namedtuple("Outage", "start seconds before after")


class Probe:
    """Each entrance has its own thread, so that a dead one does not delay the others."""

    def __init__(self, store):
        self.store = store
        self.acks = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.write_to, args=[entrance]) for entrance in store.entrances]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def write_to(self, entrance):
        connection = None
        numbers = itertools.count()
        while not self.stopping.wait(PERIOD):
            try:
                connection = connection or self.store.connect(entrance)
                for shard in self.store.shards:
                    key = f"{entrance}-{next(numbers)}"
                    if primary := self.store.write(connection, entrance, shard, key):
                        self.acks.append(Ack(time.time(), shard, key, primary))
            except Exception:
                with contextlib.suppress(Exception):
                    connection.close()
                connection = None

    def gaps(self):
        """Returns the interval between each two acknowledged writes to a shard."""
        gaps = []
        for shard in self.store.shards:
            acks = sorted(ack for ack in self.acks if ack.shard == shard)
            gaps += [Outage(a.time, b.time - a.time, a.primary, b.primary) for a, b in zip(acks, acks[1:])]
        return sorted(gaps)

    def outage(self, start, end):
        """Returns the longest gap that ends between two times, with the primaries of the first change then."""
        gaps = [gap for gap in self.gaps() if start < gap.start + gap.seconds <= end]
        if not gaps:
            return None
        longest = max(gaps, key=lambda gap: gap.seconds)
        change = next((gap for gap in gaps if gap.before != gap.after), longest)
        return change._replace(seconds=longest.seconds)

    def lost(self):
        """Counts the acknowledged writes that the last primaries do not have."""
        if self.store.keys is None:
            return None
        primaries = {ack.shard: ack.primary for ack in sorted(self.acks)}.values()
        entrances = [primary if primary in self.store.entrances else self.store.entrances[0] for primary in primaries]
        present = set().union(*(self.store.keys(self.store.connect(entrance)) for entrance in entrances))
        return len({ack.key for ack in self.acks} - present)
