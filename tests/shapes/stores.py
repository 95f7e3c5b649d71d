"""The application's clients, which share no code with the harness. They use each store's usual driver with its default
settings, and so with no short timeouts. etcd and NATS are reached by HTTP instead.

Each class describes one shape's store. `connect` opens it as an application would. `write` stores a key in a shard and returns
the service that is primary; it returns None or raises if the write was not acknowledged. `keys` reads them all back.
"""
import base64
import contextlib
import http.client
import json
import logging
import random
import time

from project import PASSWORD

# The driver of Redis Cluster prints a stack trace for each redirect.
logging.disable()


class Store:
    shards = [0]
    # True if the driver has its own pool, so that all threads share what `connect` returns.
    has_pool = False

    def __init__(self, project, nodes):
        self.project = project
        self.nodes = nodes

    def service_at(self, address):
        return next(service for service in self.nodes if address in (service, self.project.addresses[service]))

    def prepare(self):
        """Returns True once all nodes have joined and the application may write. It is called until then."""
        raise NotImplementedError

    def close(self, connection):
        connection.close()


class SqlStore(Store):
    def close(self, cursor):
        cursor.connection.close()

    def keys(self, cursor):
        cursor.execute("SELECT k FROM orders")
        return {key for key, in cursor}


class Postgres(SqlStore):
    def __init__(self, project, nodes, user="postgres", database="postgres", via=None, port=5432, may_move=False):
        """may_move is for a server whose address a restarted application may take while the server is down."""
        super().__init__(project, nodes)
        self.may_move = may_move
        self.next_lookup = 0
        self.host = via or nodes[0]
        self.login = dict(user=user, password=PASSWORD, dbname=database, port=port)

    def connect(self):
        import psycopg2
        if self.may_move and time.monotonic() > self.next_lookup:
            self.next_lookup = time.monotonic() + 0.25
            self.project.read_addresses()
        connection = psycopg2.connect(host=self.project.addresses[self.host], **self.login)
        connection.autocommit = True
        return connection.cursor()

    def prepare(self):
        cursor = self.connect()
        cursor.execute("CREATE TABLE IF NOT EXISTS orders (k text); SELECT FROM pg_stat_replication WHERE state = 'streaming'")
        return cursor.rowcount == len(self.nodes) - 1

    def write(self, cursor, shard, key):
        cursor.execute("INSERT INTO orders VALUES (%s) RETURNING host(inet_server_addr())", [key])
        return self.service_at(cursor.fetchone()[0])


class AutoFailover(Postgres):
    def connect(self):
        import psycopg2
        hosts = ",".join(self.project.addresses[node] for node in self.nodes)
        connection = psycopg2.connect(host=hosts, target_session_attrs="read-write", connect_timeout=2, **self.login)
        connection.autocommit = True
        return connection.cursor()

    def prepare(self):
        import psycopg2
        monitor = psycopg2.connect(host=self.project.addresses["monitor"], user="autoctl_node", dbname="pg_auto_failover")
        with contextlib.closing(monitor), monitor.cursor() as cursor:
            cursor.execute("SELECT reportedstate FROM pgautofailover.node")
            return {state for state, in cursor} == {"primary", "secondary"} and super().prepare()


class MariaDb(SqlStore):
    def connect(self, node=None, database="shop"):
        import pymysql
        return pymysql.connect(host=node or self.nodes[0], user="root", password=PASSWORD, database=database,
                               autocommit=True).cursor()

    def prepare(self):
        self.connect(self.nodes[0]).execute("CREATE TABLE IF NOT EXISTS orders (k varchar(40) PRIMARY KEY)")
        for node in self.nodes:
            self.keys(self.connect(node))
        return True

    def write(self, cursor, shard, key):
        cursor.execute("INSERT INTO orders VALUES (%s)", [key])
        return self.nodes[0]


class Galera(MariaDb):
    def connect(self, node=None):
        return super().connect(node or random.choice(self.nodes))

    def write(self, cursor, shard, key):
        super().write(cursor, shard, key)
        return "any node"

    def keys(self, cursor):
        cursor.execute("SET wsrep_sync_wait = 1")
        return super().keys(cursor)


class GaleraBehindProxy(Galera):
    def connect(self, node=None):
        return super().connect(node or "haproxy")

    def prepare(self):
        MariaDb.connect(self, database=None).execute("CREATE DATABASE IF NOT EXISTS shop")
        return super().prepare()


class GroupReplication(MariaDb):
    """Without a router, the application tries any member. A secondary refuses its write."""

    def connect(self, node=None):
        if node:
            return super().connect(node)
        for each in random.sample(self.nodes, len(self.nodes)):
            with contextlib.suppress(Exception):
                cursor = super().connect(each)
                if cursor.execute("SELECT 1 FROM DUAL WHERE NOT @@super_read_only"):
                    return cursor
                self.close(cursor)
        raise ConnectionError("no member is the primary")

    def prepare(self):
        members = "SELECT 1 FROM performance_schema.replication_group_members WHERE member_state "
        for node in self.nodes:
            cursor = self.connect(node)
            if cursor.execute(members + "IN ('ONLINE', 'RECOVERING')"):
                continue
            cursor.execute("CHANGE REPLICATION SOURCE TO source_user = 'root', source_password = %s "
                           "FOR CHANNEL 'group_replication_recovery'", [PASSWORD])
            cursor.execute("SET GLOBAL group_replication_bootstrap_group = %s", [int(node == self.nodes[0])])
            cursor.execute("START GROUP_REPLICATION")
            cursor.execute("SET GLOBAL group_replication_bootstrap_group = 0")
            cursor.execute("SET PERSIST group_replication_start_on_boot = 1")
        return cursor.execute(members + "= 'ONLINE'") == len(self.nodes) and super().prepare()

    def write(self, cursor, shard, key):
        super().write(cursor, shard, key)
        return cursor.connection.host


class Redis(Store):
    has_pool = True
    login = dict(password=PASSWORD, decode_responses=True)


class Sentinel(Redis):
    def sentinels(self):
        import redis
        return redis.Sentinel([(service, 26379) for service in self.project.addresses if "sentinel" in service])

    def connect(self):
        return self.sentinels().master_for("shop", **self.login)

    def close(self, client):
        client.connection_pool.disconnect()

    def prepare(self):
        views = [sentinel.sentinel_master("shop") for sentinel in self.sentinels().sentinels]
        return all(view["num-slaves"] == 2 and view["num-other-sentinels"] == 2 for view in views) and self.connect().ping()

    def write(self, client, shard, key):
        _, settings = client.pipeline(transaction=False).set("order:" + key, 1).config_get("replica-announce-ip").execute()
        return settings["replica-announce-ip"]

    def keys(self, client):
        return {key.removeprefix("order:") for key in client.keys("order:*")}


class ScaledSentinel(Sentinel):
    """The servers announce no names, but each connection shows its address."""

    def write(self, client, shard, key):
        _, connection = client.pipeline(transaction=False).set("order:" + key, 1).client_info().execute()
        return self.service_at(connection["laddr"].split(":")[0])


class SentinelBehindProxy(Sentinel):
    def connect(self):
        import redis
        return redis.Redis("haproxy", **self.login)


class RedisCluster(Redis):
    # These hash tags belong to the first, second and last third of the slots.
    shards = ["b", "c", "a"]

    def connect(self):
        from redis import cluster
        seeds = [cluster.ClusterNode(node, 6379) for node in random.sample(self.nodes, len(self.nodes))]
        return cluster.RedisCluster(startup_nodes=seeds, **self.login)

    def close(self, client):
        client.disconnect_connection_pools()

    def prepare(self):
        import redis
        servers = [redis.Redis(node, **self.login) for node in self.nodes]
        links = [server.info("replication").get("master_link_status") for server in servers]
        states = {server.execute_command("CLUSTER INFO")["cluster_state"] for server in servers}
        return links.count("up") == 3 and states == {"ok"}

    def write(self, client, shard, key):
        client.set(f"order{{{shard}}}{key}", 1)
        return self.service_at(client.get_node_from_key(shard).host)

    def keys(self, client):
        return {key.split("}")[1] for key in client.keys("order{*", target_nodes=client.PRIMARIES)}


class MongoDb(Store):
    has_pool = True

    def __init__(self, project, nodes, has_login=False, publishes=None, host=None, members=({}, {}, {})):
        """host is a name that all members announce, and members holds each one's options in the set."""
        super().__init__(project, nodes)
        self.ports = dict(zip(nodes, [27017] * 3 if has_login or publishes is False else project.ports))
        self.announced = {(host or node, port): node for node, port in self.ports.items()}
        self.members = [{"_id": n, "host": "%s:%d" % address} | members[n] for n, address in enumerate(self.announced)]
        self.login = dict(username="__system", password="membersonly", authSource="local") if has_login else {}
        if host:
            project.addresses[host] = project.addresses["host"]

    def connect(self):
        import pymongo
        return pymongo.MongoClient([member["host"] for member in self.members], replicaSet="shop", **self.login)

    def prepare(self):
        import pymongo
        first = self.nodes[0]
        with pymongo.MongoClient(first, self.ports[first], directConnection=True, **self.login) as client:
            if "setName" not in client.admin.command("isMaster"):
                settings = {"electionTimeoutMillis": 3000, "heartbeatIntervalMillis": 500}
                client.admin.command("replSetInitiate", {"_id": "shop", "members": self.members, "settings": settings})
            states = [member["stateStr"] for member in client.admin.command("replSetGetStatus")["members"]]
            if states != ["PRIMARY"] + ["ARBITER" if "arbiterOnly" in each else "SECONDARY" for each in self.members[1:]]:
                return False
            # New members get their votes a little later.
            if not client.admin.command("replSetGetConfig", commitmentStatus=True)["commitmentStatus"]:
                return False
            if client.admin.command("replSetGetStatus")["votingMembersCount"] < 3:
                return False
            if self.login:
                client.admin.command("createUser", "root", pwd=PASSWORD, roles=["root"])
            return True

    def write(self, client, shard, key):
        client.shop.orders.insert_one({"_id": key})
        return self.announced[client.primary]

    def keys(self, client):
        return {document["_id"] for document in client.shop.orders.find()}


class ShardedMongoDb(MongoDb):
    def __init__(self, project, nodes):
        super().__init__(project, nodes, publishes=False)
        self.shard = None

    def connect(self):
        import pymongo
        return pymongo.MongoClient("router")

    def prepare(self):
        import pymongo
        with pymongo.MongoClient("config", directConnection=True) as client:
            if "setName" not in client.admin.command("isMaster"):
                members = [{"_id": 0, "host": "config:27017"}]
                client.admin.command("replSetInitiate", {"_id": "config", "configsvr": True, "members": members})
        if not super().prepare():
            return False
        with self.connect() as router:
            router.admin.command("addShard", "shop/" + self.members[0]["host"])
            router.shop.orders.insert_one({})
        self.shard = super().connect()
        return True

    def write(self, client, shard, key):
        """The router does not say who took the write, so the shard is asked right afterwards."""
        client.shop.orders.insert_one({"_id": key})
        return self.shard.admin.command("isMaster")["me"].split(":")[0]


class HttpStore(Store):
    def connect(self, node=None):
        return http.client.HTTPConnection(node or random.choice(self.nodes), self.port)

    def ask(self, connection, path, body=None):
        connection.request("POST" if body is not None else "GET", path, body and json.dumps(body))
        return json.load(connection.getresponse())


class Etcd(HttpStore):
    port = 2379

    def prepare(self):
        members = self.ask(self.connect(), "/v3/cluster/member/list", {})["members"]
        self.names = {member["ID"]: member["name"] for member in members}
        return all("clientURLs" in member for member in members)

    def write(self, connection, shard, key):
        answer = self.ask(connection, "/v3/kv/put", {"key": base64.b64encode(b"order/" + key.encode()).decode()})
        if "header" not in answer:
            return None
        return self.names[self.ask(connection, "/v3/maintenance/status", {})["leader"]]

    def keys(self, connection):
        bounds = {"key": base64.b64encode(b"order/").decode(), "range_end": base64.b64encode(b"order0").decode()}
        pairs = self.ask(connection, "/v3/kv/range", bounds)["kvs"]
        return {base64.b64decode(pair["key"]).decode().removeprefix("order/") for pair in pairs}


class Nats(HttpStore):
    """Each stream has its own leader. So this client writes nothing, and only watches who leads the harness's bucket."""
    port = 8222
    keys = None

    def prepare(self):
        return all(self.ask(self.connect(node), "/healthz")["status"] == "ok" for node in self.nodes)

    def leader_at(self, connection):
        accounts = self.ask(connection, "/jsz?streams=true")["account_details"]
        return accounts[0]["stream_detail"][0]["cluster"]["leader"]

    def write(self, connection, shard, key):
        # A follower still names its leader when that is dead.
        leader = self.leader_at(connection)
        return leader if self.leader_at(self.connect(leader)) == leader else None
