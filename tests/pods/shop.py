"""The application of tests/shapes, for a Pod: shop.py SHAPE NAMESPACE. It reaches the database through the Service.

    POST /orders    writes a row
    GET /start      begins to write 20 numbered rows a second, and logs each acknowledgement
    GET /stop       ends that, and returns the acknowledged rows and the lost ones
"""
import json
import os
import sys
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import stores
from application import Application
from project import PASSWORD

SHAPE, NAMESPACE = sys.argv[1:]
PODS = [f"shop-{number}" for number in range(3)]
PROJECT = SimpleNamespace(addresses={name: name for name in ("shop", "shop-rw", "shop-primary")})


class Patroni(stores.Postgres):
    def __init__(self):
        super().__init__(PROJECT, PODS, via="shop")

    def write(self, cursor, shard, key):
        """A Pod comes back with another address, so the server tells its host name."""
        cursor.execute("INSERT INTO orders VALUES (%s) RETURNING pg_read_file('/etc/hostname')", [key])
        return cursor.fetchone()[0].strip()


class OperatedPostgres(stores.Postgres):
    """An operator's user is no superuser. It may count the replicas, but neither see their state nor read files."""

    def __init__(self, service, user, database):
        super().__init__(PROJECT, PODS, user, database, via=service)

    def prepare(self):
        cursor = self.connect()
        cursor.execute("CREATE TABLE IF NOT EXISTS orders (k text); SELECT FROM pg_stat_replication")
        return cursor.rowcount == len(self.nodes) - 1

    def write(self, cursor, shard, key):
        cursor.execute("INSERT INTO orders VALUES (%s) RETURNING current_setting('shop.pod')", [key])
        return cursor.fetchone()[0]


class Sentinel(stores.Sentinel):
    def __init__(self):
        super().__init__(PROJECT, PODS)

    def sentinels(self, hosts=("shop",)):
        import redis
        return redis.Sentinel([(host, 26379) for host in hosts], sentinel_kwargs={"password": PASSWORD})

    def prepare(self):
        sentinels = self.sentinels(f"{pod}.shop-headless" for pod in PODS).sentinels
        views = [sentinel.sentinel_master("shop") for sentinel in sentinels]
        return all(view["num-slaves"] == view["num-other-sentinels"] == 2 for view in views) and super().prepare()


class MongoDb(stores.MongoDb):
    def __init__(self, service="shop"):
        super().__init__(PROJECT, [f"{pod}.{service}.{NAMESPACE}.svc.cluster.local" for pod in PODS], has_login=True)

    def connect(self):
        import pymongo
        return pymongo.MongoClient("shop", replicaSet="shop", username="root", password=PASSWORD)


class Community(MongoDb):
    def __init__(self):
        super().__init__("shop-svc")

    def connect(self):
        import pymongo
        return pymongo.MongoClient(os.environ["MONGODB_URI"])

    def prepare(self):
        import pymongo
        if not super().prepare():
            return False
        with pymongo.MongoClient(self.nodes, replicaSet="shop", **self.login) as client:
            client.shop.command("createUser", "clerk", pwd=PASSWORD, roles=["readWrite"])
        return True


class Log(list):
    def append(self, ack):
        ack = ack._replace(primary=ack.primary.split(".")[0])
        super().append(ack)
        os.write(1, f"{ack.time:.3f} {ack.key} {ack.primary}\n".encode())


class Shop(BaseHTTPRequestHandler):
    writer = None

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        work = {"/orders": self.order, "/start": self.start, "/stop": self.stop}.get(self.path)
        try:
            status, body = (200, work()) if work else (404, "no such page")
        except Exception as error:
            status, body = 500, repr(error)
        content = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(content))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST

    def order(self):
        with pool.kept() as connection:
            return store.write(connection, None, str(uuid.uuid4()))

    def start(self):
        if Shop.writer:
            Shop.writer.__exit__()
        # The keys begin with the shard, so a new one keeps them apart from those of an earlier start.
        store.shards = [uuid.uuid4().hex[:6]]
        Shop.writer = Application(store)
        Shop.writer.acks = Log()
        Shop.writer.__enter__()

    def stop(self):
        Shop.writer.__exit__()
        return {"acks": Shop.writer.acks, "lost": Shop.writer.lost()}

    def log_message(self, *_):
        pass


def is_prepared():
    try:
        return store.prepare()
    except Exception as error:
        print(f"waiting for the database: {error!r}", flush=True)


store = {
    "patroni": Patroni, "sentinel": Sentinel, "mongodb": MongoDb, "community": Community,
    "cnpg": lambda: OperatedPostgres("shop-rw", "clerk", "orders"),
    "crunchy": lambda: OperatedPostgres("shop-primary", "shop", "shop"),
}[SHAPE]()
while not is_prepared():
    time.sleep(0.5)
pool = Application(store)
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Shop).serve_forever()
