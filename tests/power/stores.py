"""Small stores, each in a correct form and with classic bugs of durability, and three real embedded stores.

    stores.py serve STORE DIRECTORY PORT    serves GET and SET in Redis's protocol

STORE is a name, or NAME:BUG.
"""
import ctypes
import ctypes.util
import mmap
import os
import socketserver
import sqlite3
import struct
import sys
import threading
import zlib
from ctypes import byref, c_char_p, c_int64, c_size_t, c_uint, c_void_p
from pathlib import Path

HEADER = struct.Struct("<III")


def record(key, value):
    return HEADER.pack(len(key), len(value), zlib.crc32(key + value)) + key + value


def replay(name, table):
    """Adds the records of a file to the table, up to the first that is torn. Returns where they end."""
    data = Path(name).read_bytes() if os.path.exists(name) else b""
    end = 0
    while end + HEADER.size <= len(data):
        key_bytes, value_bytes, checksum = HEADER.unpack_from(data, end)
        start = end + HEADER.size
        body = data[start:start + key_bytes + value_bytes]
        if key_bytes == 0 or len(body) < key_bytes + value_bytes or zlib.crc32(body) != checksum:
            break
        table[body[:key_bytes]] = body[key_bytes:]
        end = start + len(body)
    return end


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class Log:
    """Appends each write to a log."""
    BUGS = ["no-sync", "wrong-file", "sync-before-flush", "sync-file-range"]

    def __init__(self, bug):
        self.bug = bug
        self.table = {}
        self.get = self.table.get
        replay("snapshot", self.table)
        self.end = replay("log", self.table)
        self.log = open("log", "a+b")
        self.log.truncate(self.end)
        Path("lock").touch()
        sync("log")
        sync(".")

    def put(self, key, value):
        self.table[key] = value
        self.append(record(key, value))

    def append(self, data):
        self.log.write(data)
        if self.bug == "sync-before-flush":
            os.fdatasync(self.log)
        self.log.flush()
        if self.bug == "wrong-file":
            sync("lock")
        elif self.bug == "sync-file-range":
            write_and_wait = 7
            ctypes.CDLL(None).sync_file_range(self.log.fileno(), c_int64(0), c_int64(0), write_and_wait)
        elif self.bug not in Log.BUGS:
            os.fdatasync(self.log)


class DsyncLog(Log):
    """Writes its log through a descriptor with O_DSYNC."""
    BUGS = ["idle-descriptor"]

    def __init__(self, bug):
        super().__init__(bug)
        self.durable = os.open("log", os.O_WRONLY | os.O_APPEND | os.O_DSYNC)

    def append(self, data):
        os.write(self.log.fileno() if self.bug else self.durable, data)


class MappedLog(Log):
    """Overwrites a preallocated log through a mapping."""
    BUGS = ["wrong-range"]

    def __init__(self, bug):
        super().__init__(bug)
        self.log.truncate(64 << 20)
        sync("log")
        self.map = mmap.mmap(self.log.fileno(), 0)

    def append(self, data):
        page = self.end - self.end % mmap.PAGESIZE
        self.map[self.end:self.end + len(data)] = data
        self.end += len(data)
        self.map.flush(0 if self.bug else page, self.end - page)


class Snapshots(Log):
    """Replaces its log by a snapshot after every 30 writes."""
    BUGS = ["unsynced-snapshot"]
    writes = 0

    def append(self, data):
        super().append(data)
        self.writes += 1
        if self.writes % 30 == 0:
            Path("snapshot.tmp").write_bytes(b"".join(record(*entry) for entry in self.table.items()))
            if not self.bug:
                sync("snapshot.tmp")
            os.rename("snapshot.tmp", "snapshot")
            sync(".")
            self.log.truncate(0)
            sync("log")


class Files:
    """Keeps a file for each key, and replaces it by a rename."""
    BUGS = ["rename-without-sync", "no-directory-sync"]

    def __init__(self, bug):
        self.bug = bug
        sync(".")

    def get(self, key):
        table = {}
        replay(key.hex(), table)
        return table.get(key)

    def put(self, key, value):
        Path("next").write_bytes(record(key, value))
        if self.bug != "rename-without-sync":
            sync("next")
        os.rename("next", key.hex())
        if self.bug != "no-directory-sync":
            sync(".")


class Sqlite:
    BUGS = []

    def __init__(self, _):
        self.db = sqlite3.connect("kv.db", isolation_level=None, check_same_thread=False)
        self.db.executescript(
            "pragma synchronous=full; pragma journal_mode=wal; pragma wal_autocheckpoint=100;"
            "create table if not exists kv(k blob primary key, v blob)")

    def get(self, key):
        rows = self.db.execute("select v from kv where k = ?", [key]).fetchall()
        return rows[0][0] if rows else None

    def put(self, key, value):
        self.db.execute("replace into kv values(?, ?)", [key, value])


def library(name):
    return ctypes.CDLL(ctypes.util.find_library(name) or sys.exit(f"lib{name} is not installed"))


class Lmdb:
    BUGS = ["nosync"]
    NO_SYNC, NOT_FOUND = 0x10000, -30798

    class Value(ctypes.Structure):
        _fields_ = [("size", c_size_t), ("data", c_void_p)]

    def __init__(self, bug):
        self.lib = library("lmdb")
        self.env = c_void_p()
        self.call("env_create", byref(self.env))
        self.call("env_set_mapsize", self.env, c_size_t(1 << 30))
        self.call("env_open", self.env, b".", self.NO_SYNC if bug else 0, 0o600)

    def call(self, name, *arguments):
        code = getattr(self.lib, "mdb_" + name)(*arguments)
        if code not in (0, self.NOT_FOUND):
            raise OSError(f"mdb_{name}: {code}")
        return code == 0

    def value(self, data):
        return self.Value(len(data), ctypes.cast(data, c_void_p))

    def transact(self, operation, key, value):
        transaction, table = c_void_p(), c_uint()
        self.call("txn_begin", self.env, None, 0, byref(transaction))
        self.call("dbi_open", transaction, None, 0, byref(table))
        is_found = self.call(operation, transaction, table, byref(self.value(key)), byref(value), 0)
        found = ctypes.string_at(value.data, value.size) if is_found else None
        self.call("txn_commit", transaction)
        return found

    def get(self, key):
        return self.transact("get", key, self.Value())

    def put(self, key, value):
        self.transact("put", key, self.value(value))


class RocksDb:
    """Its memtable is small, so that even a short run meets flushes and compactions."""
    BUGS = []

    def __init__(self, _):
        self.lib = library("rocksdb")
        options = self.call("options_create")
        self.call("options_set_create_if_missing", options, 1)
        self.call("options_set_write_buffer_size", options, c_size_t(64 << 10))
        self.reading = self.call("readoptions_create")
        self.writing = self.call("writeoptions_create")
        self.call("writeoptions_set_sync", self.writing, 1)
        self.db = self.call("open", options, b".")

    def call(self, name, *arguments):
        function = getattr(self.lib, "rocksdb_" + name)
        function.restype = c_void_p
        error = c_char_p()
        result = function(*arguments, byref(error))
        if error.value:
            raise OSError(error.value.decode())
        return c_void_p(result)

    def get(self, key):
        size = c_size_t()
        found = self.call("get", self.db, self.reading, key, c_size_t(len(key)), byref(size))
        value = ctypes.string_at(found, size.value) if found else None
        self.call("free", found)
        return value

    def put(self, key, value):
        self.call("put", self.db, self.writing, key, c_size_t(len(key)), value, c_size_t(len(value)))


STORES = {
    "log": Log, "dsync": DsyncLog, "mapped": MappedLog, "snapshots": Snapshots, "files": Files,
    "sqlite": Sqlite, "lmdb": Lmdb, "rocksdb": RocksDb,
}


def serve(store, port):
    lock = threading.Lock()

    def answer(command, key=b"", value=b"", *more):
        if command == b"SET" and not more:
            store.put(key, value)
            return b"+OK\r\n"
        if command in (b"GET", b"INFO"):
            found = store.get(key) if command == b"GET" else b"role:master\r\n"
            return b"$-1\r\n" if found is None else b"$%d\r\n%s\r\n" % (len(found), found)
        return b"+PONG\r\n" if command == b"PING" else b"-ERR unknown command\r\n"

    class Connection(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def word(self):
            size = int(self.rfile.readline()[1:])
            return self.rfile.read(size + 2)[:size]

        def handle(self):
            for line in self.rfile:
                words = [self.word() for _ in range(int(line[1:]))]
                with lock:
                    self.wfile.write(answer(*words))

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = True
        request_queue_size = 256

    Server(("127.0.0.1", port), Connection).serve_forever()


def main(command, form, directory, port):
    if command != "serve":
        sys.exit(__doc__)
    os.chdir(directory)
    name, _, bug = form.partition(":")
    serve(STORES[name](bug), int(port))


if __name__ == "__main__":
    main(*sys.argv[1:])
