"""The shapes, and the facts about each that its Compose file does not state."""
import time
from dataclasses import dataclass, field

import stores


@dataclass
class Shape:
    store: type
    nodes: list
    options: dict = field(default_factory=dict)
    # False if no other node can take over.
    fails_over: bool = True
    # The service that exits when it loses the database.
    application: str = None
    # True if a successor may lack acknowledged writes.
    may_lose: bool = False
    # The options that name the store, and the command for a planned change of primary.
    switchover: tuple = None

    def start(self, name, project):
        """Starts the project, and returns its store when all nodes have joined."""
        project.up(name)
        project.resolve_services()
        store = self.store(project, self.nodes, **self.options)
        deadline = time.monotonic() + 240
        while True:
            failure = None
            try:
                if store.prepare():
                    return store
            except ImportError:
                raise
            except Exception as error:
                failure = error
            if time.monotonic() > deadline:
                raise TimeoutError(f"{name} did not become ready: {failure!r}")
            time.sleep(0.5)


def three(prefix):
    return [f"{prefix}{number}" for number in (1, 2, 3)]


SHAPES = {
    "patroni": Shape(stores.Postgres, three("patroni"), dict(via="haproxy", port=5000), may_lose=True, switchover=(
        "--nodes postgres://postgres@127.0.0.1:{port[0]}/postgres",
        "docker exec {project}-patroni1 patronictl -c /tmp/patroni.yml switchover --force")),
    "mongodb": Shape(stores.MongoDb, three("mongo"), switchover=(
        "--compose {project}", "/usr/bin/python3 {here}/step_down.py {port[0]} {port[1]} {port[2]}")),
    "mongodb-one-port": Shape(stores.MongoDb, three("mongo"), dict(has_login=True)),
    "mongodb-priorities": Shape(stores.MongoDb, three("mongo"), dict(
        host="host.docker.internal", members=[{"priority": priority} for priority in (1, 0.5, 0.5)])),
    "mongodb-arbiter": Shape(stores.MongoDb, ["mongodb-primary", "mongodb-secondary", "mongodb-arbiter"], dict(
        has_login=True, members=[{"priority": 5}, {}, {"arbiterOnly": True}]), may_lose=True),
    "mongodb-sharded": Shape(stores.ShardedMongoDb, three("shard")),
    "redis-cluster": Shape(stores.RedisCluster, [f"redis-node-{number}" for number in range(6)], may_lose=True),
    "sentinel": Shape(stores.Sentinel, three("redis"), may_lose=True, switchover=(
        "--compose {project}", "redis-cli -e -p {port[0]} SENTINEL FAILOVER shop")),
    "sentinel-haproxy": Shape(stores.SentinelBehindProxy, three("redis"), may_lose=True),
    "sentinel-scaled": Shape(stores.ScaledSentinel, ["redis", "redis-slave", "redis-slave-2"], may_lose=True),
    "standby": Shape(stores.Postgres, ["postgresql-master", "postgresql-slave"], dict(database="shop"), fails_over=False),
    "repmgr": Shape(stores.Postgres, ["pg-0", "pg-1"], dict(database="shop", via="pgpool"), may_lose=True),
    "auto-failover": Shape(stores.AutoFailover, ["node1", "node2"], dict(user="tutorial", database="tutorial")),
    "mariadb": Shape(stores.MariaDb, ["master", "replica"], fails_over=False),
    "galera": Shape(stores.Galera, three("node")),
    "galera-haproxy": Shape(stores.GaleraBehindProxy, three("node")),
    "group-replication": Shape(stores.GroupReplication, three("db")),
    "etcd": Shape(stores.Etcd, three("etcd")),
    "nats": Shape(stores.Nats, three("nats")),
    "photos": Shape(stores.Postgres, ["database"], dict(database="photos", may_move=True), fails_over=False,
                    application="server"),
    "social": Shape(stores.Postgres, ["db"], dict(may_move=True), fails_over=False, application="web"),
    "wiki": Shape(stores.Postgres, ["postgres"], dict(user="editor", database="wiki"), fails_over=False, application="web"),
    "hardened": Shape(stores.Postgres, ["db"], dict(database="example"), fails_over=False),
    "pooler": Shape(stores.Postgres, ["db"], fails_over=False),
}
