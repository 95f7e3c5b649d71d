"""The probe's clients, which share no code with the harness. They use Debian's drivers, or HTTP.

Each class describes one shape's store. `connect` opens one of its `entrances`. `write` stores a key in a shard and returns
the service that is primary; it returns None or raises if the write was not acknowledged. `keys` reads them all back.
"""
import base64
import http.client
import json
import socket

from project import PASSWORD

TIMEOUT = 3
SSL_REQUEST = bytes.fromhex("0000000804d2162f")


class Store:
    shards = [0]

    def __init__(self, project, nodes):
        self.project = project
        self.nodes = nodes
        self.entrances = nodes
        self.address = project.addresses

    def service_at(self, address):
        return next(service for service in self.nodes if self.address[service] == address)

    def prepare(self):
        """Returns True once all nodes have joined and the probe may write. It is called until then."""
        raise NotImplementedError


class Postgres(Store):
    def __init__(self, project, nodes, user="postgres", database="postgres", via=None, port=5432, may_move=False):
        """may_move is for a server whose address a restarted application may take while the server is down."""
        super().__init__(project, nodes)
        self.may_move = may_move
        self.entrances = [via or nodes[0]]
        self.login = dict(user=user, password=PASSWORD, dbname=database, port=port)

    def connect(self, entrance):
        import psycopg2
        if self.may_move:
            self.project.read_addresses()
        # libpq waits at least 2 s for a server that is down, also behind a proxy. This greeting gives up sooner.
        with socket.create_connection((self.address[entrance], self.login["port"]), 0.15) as greeting:
            greeting.sendall(SSL_REQUEST)
            greeting.recv(1)
        connection = psycopg2.connect(
            host=self.address[entrance], connect_timeout=TIMEOUT, tcp_user_timeout=1000, **self.login)
        connection.autocommit = True
        return connection.cursor()

    def prepare(self):
        cursor = self.connect(self.entrances[0])
        cursor.execute("CREATE TABLE IF NOT EXISTS probe (k text); SELECT FROM pg_stat_replication WHERE state = 'streaming'")
        return cursor.rowcount == len(self.nodes) - 1

    def write(self, cursor, entrance, shard, key):
        cursor.execute("INSERT INTO probe VALUES (%s) RETURNING host(inet_server_addr())", [key])
        return self.service_at(cursor.fetchone()[0])

    def keys(self, cursor):
        cursor.execute("SELECT k FROM probe")
        return {key for key, in cursor}


class MariaDb(Store):
    def __init__(self, project, nodes):
        super().__init__(project, nodes)
        self.entrances = nodes[:1]

    def connect(self, entrance):
        import pymysql
        return pymysql.connect(host=self.address[entrance], user="root", password=PASSWORD, database="shop",
                               autocommit=True, connect_timeout=0.1, read_timeout=20).cursor()

    def prepare(self):
        self.connect(self.nodes[0]).execute("CREATE TABLE IF NOT EXISTS probe (k varchar(40) PRIMARY KEY)")
        for node in self.nodes:
            self.keys(self.connect(node))
        return True

    def write(self, cursor, entrance, shard, key):
        cursor.execute("INSERT INTO probe VALUES (%s)", [key])
        return entrance

    def keys(self, cursor):
        cursor.execute("SELECT k FROM probe")
        return {key for key, in cursor}


class Galera(MariaDb):
    def __init__(self, project, nodes):
        super().__init__(project, nodes)
        self.entrances = nodes

    def write(self, cursor, entrance, shard, key):
        super().write(cursor, entrance, shard, key)
        return "any node"


class Redis(Store):
    def connect(self, entrance, port=6379, password=PASSWORD):
        import redis
        return redis.Redis(self.address[entrance], port, password=password, decode_responses=True,
                           socket_connect_timeout=0.1, socket_timeout=TIMEOUT)

    def keys(self, server):
        return {key.split("}")[1] for key in server.keys("probe{*")}


class Sentinel(Redis):
    def prepare(self):
        self.sentinels = [self.connect(f"sentinel{number}", 26379, None) for number in (1, 2, 3)]
        views = [sentinel.sentinel_master("shop") for sentinel in self.sentinels]
        return all(view["num-slaves"] == 2 and view["num-other-sentinels"] == 2 for view in views)

    def write(self, server, entrance, shard, key):
        # A former primary accepts writes after its restart, until the Sentinels demote it.
        if self.sentinels[0].sentinel_get_master_addr_by_name("shop")[0] != entrance:
            return None
        server.set("probe{0}" + key, 1)
        return entrance


class RedisCluster(Redis):
    # These hash tags belong to the first, second and last third of the slots.
    shards = ["b", "c", "a"]

    def prepare(self):
        views = [self.connect(node).info("replication") for node in self.nodes]
        states = [self.connect(node).execute_command("CLUSTER INFO")["cluster_state"] for node in self.nodes]
        return sum(view.get("master_link_status") == "up" for view in views) == 3 and set(states) == {"ok"}

    def write(self, server, entrance, shard, key):
        import redis
        try:
            server.set(f"probe{{{shard}}}{key}", 1)
        except redis.ResponseError:
            return None
        return entrance


class MongoDb(Store):
    def __init__(self, project, nodes, has_login=False):
        super().__init__(project, nodes)
        self.ports = dict(zip(nodes, [27017] * 3 if has_login else project.ports))
        self.login = dict(username="__system", password="membersonly", authSource="local") if has_login else {}

    def connect(self, entrance):
        import pymongo
        return pymongo.MongoClient(
            self.address[entrance], self.ports[entrance], directConnection=True, retryWrites=False, w="majority",
            connectTimeoutMS=500, serverSelectionTimeoutMS=1000, socketTimeoutMS=20000, **self.login)

    def prepare(self):
        with self.connect(self.nodes[0]) as client:
            if "setName" not in client.admin.command("isMaster"):
                members = [{"_id": n, "host": f"{node}:{self.ports[node]}"} for n, node in enumerate(self.nodes)]
                settings = {"electionTimeoutMillis": 3000, "heartbeatIntervalMillis": 500}
                client.admin.command("replSetInitiate", {"_id": "shop", "members": members, "settings": settings})
            members = client.admin.command("replSetGetStatus")["members"]
            if [member["stateStr"] for member in members] != ["PRIMARY", "SECONDARY", "SECONDARY"]:
                return False
            # New members get their votes a little later.
            if not client.admin.command("replSetGetConfig", commitmentStatus=True)["commitmentStatus"]:
                return False
            if client.admin.command("replSetGetStatus")["votingMembersCount"] < 3:
                return False
            if self.login:
                client.admin.command("createUser", "root", pwd=PASSWORD, roles=["root"])
            return True

    def write(self, client, entrance, shard, key):
        if not client.admin.command("isMaster")["ismaster"]:
            return None
        client.probe.keys.insert_one({"_id": key})
        return entrance

    def keys(self, client):
        return {document["_id"] for document in client.probe.keys.find()}


class HttpStore(Store):
    def connect(self, entrance):
        return http.client.HTTPConnection(self.address[entrance], self.port, timeout=self.timeout)

    def ask(self, connection, path, body=None):
        connection.request("POST" if body is not None else "GET", path, body and json.dumps(body))
        return json.load(connection.getresponse())


class Etcd(HttpStore):
    port = 2379
    # A write that was forwarded to a dead leader gets no answer for 7 s.
    timeout = 0.15

    def prepare(self):
        members = self.ask(self.connect(self.nodes[0]), "/v3/cluster/member/list", {})["members"]
        self.names = {member["ID"]: member["name"] for member in members}
        return all("clientURLs" in member for member in members)

    def write(self, connection, entrance, shard, key):
        status = self.ask(connection, "/v3/maintenance/status", {})
        if self.names.get(status.get("leader")) != entrance:
            return None
        answer = self.ask(connection, "/v3/kv/put", {"key": base64.b64encode(b"probe/" + key.encode()).decode()})
        return entrance if "header" in answer else None

    def keys(self, connection):
        connection.timeout = TIMEOUT
        bounds = {"key": base64.b64encode(b"probe/").decode(), "range_end": base64.b64encode(b"probe0").decode()}
        pairs = self.ask(connection, "/v3/kv/range", bounds)["kvs"]
        return {base64.b64decode(pair["key"]).decode().removeprefix("probe/") for pair in pairs}


class Nats(HttpStore):
    """Each stream has its own leader. So this probe writes nothing, and only watches who leads the harness's bucket."""
    port = 8222
    timeout = 0.5
    keys = None

    def prepare(self):
        return all(self.ask(self.connect(node), "/healthz")["status"] == "ok" for node in self.nodes)

    def write(self, connection, entrance, shard, key):
        accounts = self.ask(connection, "/jsz?streams=true")["account_details"]
        leaders = [stream["cluster"].get("leader") for account in accounts for stream in account["stream_detail"]]
        return entrance if entrance in leaders else None
