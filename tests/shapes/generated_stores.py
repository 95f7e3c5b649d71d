"""Sets up the replication and the users of a generated database, and records its servers' answers.

`prepare` is called until it returns True. `answer` returns a reply as the harness's clients format it, None for a denial, or
raises LookupError if the server does not know the question.
"""
import collections
import http.client
import json
import re

from generated_services import ADMIN, CLERK, has_password, source_of
from project import output_of


class Store:
    def __init__(self, project, database):
        self.project = project
        self.database = database
        self.layout = database["layout"]
        self.is_open = not has_password(database)
        self.done = set()
        # The further containers of a scaled service have their number.
        seen = collections.Counter()
        self.members = []
        for member in database["members"]:
            seen[member["service"]] += 1
            name = member["service"] + (f"-{seen[member['service']]}" if seen[member["service"]] > 1 else "")
            self.members.append(member | {"address": project.addresses[name]})
        self.servers = [member for member in self.members if member["part"] != "Sentinel"]

    def once(self, name, action):
        if name not in self.done:
            action()
            self.done.add(name)

    def rights_at(self, member):
        return "Admin" if self.is_open or self.database["hasAdmin"] else "Clerk"

    def record(self, questions):
        def answers(member):
            for name, question in questions.items():
                try:
                    yield name, self.answer(member, self.rights_at(member), question)
                except LookupError:
                    pass
        return {"database": self.database, "rights": [self.rights_at(each) for each in self.servers],
                "answers": [dict(answers(each)) for each in self.servers]}


def table(rows):
    return "\n".join("\t".join("" if value is None else str(value) for value in row) for row in rows)


class Postgres(Store):
    def answer(self, member, rights, question):
        import psycopg2
        user, password = ("postgres", ADMIN) if rights == "Admin" else ("clerk", CLERK)
        connection = psycopg2.connect(host=member["address"], user=user, password=password, dbname="postgres", connect_timeout=3)
        try:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(question)
            return table(cursor if cursor.description else [])
        except psycopg2.errors.InsufficientPrivilege:
            return None
        finally:
            connection.close()

    def prepare(self):
        for statement in f"CREATE USER clerk PASSWORD '{CLERK}'", "CREATE DATABASE shop OWNER clerk":
            self.once(statement, lambda: self.answer(self.members[0], "Admin", statement))
        return all(self.answer(each, "Clerk", "SELECT 1 FROM pg_database WHERE datname = 'shop'") for each in self.members)


class MySql(Store):
    def answer(self, member, rights, question):
        import pymysql
        user, password = ("root", ADMIN) if rights == "Admin" else ("clerk", CLERK)
        with pymysql.connect(host=member["address"], user=user, password="" if self.is_open else password, autocommit=True,
                             client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS) as connection:
            cursor, rows = connection.cursor(), []
            try:
                cursor.execute(question)
                while rows.extend(cursor.fetchall()) or cursor.nextset():
                    pass
            except pymysql.MySQLError as error:
                if error.args[0] in (1142, 1227):
                    return None
                raise LookupError(error) from error
            return table(rows)

    def link(self, member):
        password, source = "" if self.is_open else ADMIN, source_of(self.database, member)
        if self.layout == "Elected":
            return (f"CHANGE REPLICATION SOURCE TO source_user = 'root', source_password = '{password}' FOR CHANNEL 'group_replication_recovery';"
                    f"SET GLOBAL group_replication_bootstrap_group = {int(source is None)}; START GROUP_REPLICATION;"
                    "SET GLOBAL group_replication_bootstrap_group = 0; SET PERSIST group_replication_start_on_boot = 1")
        if source is None:
            return "SELECT 1"
        word, change = ("source", "REPLICATION SOURCE TO get_source_public_key = 1, source_retry_count = 1000,") if self.database["product"] == "MySql" else ("master", "MASTER TO")
        return f"CHANGE {change} {word}_host = '{source}', {word}_user = 'root', {word}_password = '{password}', {word}_connect_retry = 1; START REPLICA"

    def prepare(self):
        for member in self.members:
            self.once(member["address"], lambda: self.answer(member, "Admin", self.link(member)))
        check, wanted = {
            "Elected": ("SELECT count(*) FROM performance_schema.replication_group_members WHERE member_state = 'ONLINE'", "3"),
            "Galera": ("SHOW STATUS LIKE 'wsrep_local_state_comment'", "Synced"),
        }.get(self.layout, ("SHOW REPLICA STATUS", "Yes\tYes"))
        checked = [each for each in self.members if each["source"] is not None or self.layout == "Galera"]
        return all(wanted in self.answer(each, "Admin", check) for each in checked)


class Redis(Store):
    FIELDS = re.compile(r"(run_id|tcp_port|uptime_in_seconds|loading|aof_enabled|role|connected_slaves|slave\d|master_|cluster_enabled)")

    def answer(self, member, rights, question):
        import redis
        is_sentinel = member["part"] == "Sentinel"
        login = {} if self.is_open or is_sentinel else {"password": ADMIN} if rights == "Admin" else {"username": "clerk", "password": CLERK}
        with redis.Redis(member["address"], 26379 if is_sentinel else 6379, ssl=self.database["requiresTls"], ssl_cert_reqs="none",
                         decode_responses=True, **login) as client:
            client.response_callbacks = {}
            try:
                reply = client.execute_command(*question.split())
            except redis.exceptions.NoPermissionError:
                return None
            except redis.ResponseError as error:
                raise LookupError(error) from error
        if question == "INFO":
            return "\r\n".join(filter(self.FIELDS.match, reply.split("\r\n")))
        return "\n".join(str(item or "") for item in reply) if isinstance(reply, list) else reply

    def prepare(self):
        if self.layout == "Sharded":
            options = [] if self.is_open else ["-a", ADMIN]
            options += ["--tls", "--insecure"] * self.database["requiresTls"]
            addresses = [each["address"] + ":6379" for each in self.members]
            self.once("cluster", lambda: output_of("redis-cli", *options, "--cluster", "create", *addresses, "--cluster-replicas", "1", "--cluster-yes"))
            if any("cluster_state:ok" not in self.answer(each, "Admin", "CLUSTER INFO") for each in self.members):
                return False
        links = sum("master_link_status:up" in self.answer(each, "Admin", "INFO") for each in self.servers)
        views = [self.answer(each, "Admin", "INFO sentinel") for each in self.members if each["part"] == "Sentinel"]
        return links == sum(each["source"] is not None for each in self.servers) and all(f"slaves={links},sentinels=3" in view for view in views)


class MongoDb(Store):
    def rights_at(self, member):
        has_users = member["part"] != "Arbiter" and (self.layout, member["part"]) != ("Sharded", "Data")
        return super().rights_at(member) if has_users or self.is_open else "Anonymous"

    def command(self, member, rights, command, database="admin"):
        import pymongo
        logins = {"Admin": ("root", ADMIN, "admin"), "Clerk": ("clerk", CLERK, "shop"), "System": ("__system", "membersonly", "local")}
        login = {} if self.is_open else dict(zip(("username", "password", "authSource"), logins.get(rights, ())))
        tls = dict(tls=True, tlsInsecure=True) if self.database["requiresTls"] else {}
        with pymongo.MongoClient(member["address"], directConnection=True, serverSelectionTimeoutMS=3000, **login, **tls) as client:
            return client[database].command(command)

    def answer(self, member, rights, question):
        import pymongo
        import yaml
        from bson import json_util
        try:
            reply = self.command(member, rights, yaml.safe_load(question))
        except pymongo.errors.OperationFailure as error:
            if error.code == 13:
                return None
            raise LookupError(error) from error
        return json_util.dumps({key: value for key, value in reply.items() if key not in ("$clusterTime", "argv")})

    def prepare(self):
        sets = collections.defaultdict(list)
        for member in self.members:
            if member["part"] != "Router" and self.layout != "Single":
                sets[f"set{member['shard']}"].append(member)
        for name, members in sets.items():
            config = {"_id": name, "settings": {"electionTimeoutMillis": 4000, "heartbeatIntervalMillis": 500},
                      "members": [{"_id": n, "host": each["service"] + ":27017", "arbiterOnly": each["part"] == "Arbiter"} for n, each in enumerate(members)]}
            self.once(name, lambda: self.command(members[0], "System", {"replSetInitiate": config}))
        for members in sets.values():
            states = [each["stateStr"] for each in self.command(members[0], "System", {"replSetGetStatus": 1})["members"]]
            if states[0] != "PRIMARY" or set(states[1:]) - {"SECONDARY", "ARBITER"}:
                return False
        for user, password, role, database in ("root", ADMIN, "root", "admin"), ("clerk", CLERK, "readWrite", "shop"):
            self.once(user, lambda: self.command(self.members[0], "System", {"createUser": user, "pwd": password, "roles": [role]}, database))
        for name, members in sets.items() if self.layout == "Sharded" else []:
            command = {"addShard": f"{name}/{members[0]['service']}:27017"}
            command = {"transitionFromDedicatedConfigServer": 1} if members[0]["part"] == "ConfigShard" else command
            if members[0]["part"] != "Config":
                self.once("shard " + name, lambda: self.command(self.members[-1], "Admin", command))
        return True


class Etcd(Store):
    def post(self, path, body):
        connection = http.client.HTTPConnection(self.members[0]["address"], 2379, timeout=5)
        connection.request("POST", "/v3/" + path, json.dumps(body))
        return json.load(connection.getresponse())["header"]

    def prepare(self):
        self.once("leader", lambda: self.post("kv/range", {"key": "AA=="}))
        steps = {"user/add": {"name": "root", "password": ADMIN}, "user/grant": {"user": "root", "role": "root"}, "enable": {}}
        for path, body in {} if self.is_open else steps.items():
            self.once(path, lambda: self.post("auth/" + path, body))
        return True

    def record(self, questions):
        """The harness asks by gRPC, for which this script has no client."""


STORES = {"Postgres": Postgres, "MySql": MySql, "MariaDb": MySql, "Redis": Redis, "MongoDb": MongoDb, "Etcd": Etcd}
