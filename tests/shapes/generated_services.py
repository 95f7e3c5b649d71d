"""Turns a topology of tests/Unit/Harness/Topologies into a Compose file.

The containers get the model's variables and files. All else is in a start script, where the harness does not look.
"""
import collections
import functools
import json

from project import HERE, output_of

ADMIN, CLERK = "pw-of-admin", "pw-of-clerk"
IMAGES = {"Postgres": "postgres", "MySql": "mysql", "MariaDb": "mariadb", "Redis": "redis", "MongoDb": "mongo", "Etcd": "patroni"}


@functools.cache
def image(name):
    return output_of(HERE / "../EndToEnd/Docker/StandIns/build.sh", name).strip()


def can_build(topology):
    """There is no stand-in for MySQL Router, and Patroni cannot start from a file that nobody can read."""
    main = topology["databases"][0]
    return not (any(front["program"] == "mysqlrouter" for front in topology["fronts"])
                or (is_patroni(main) and main["login"] == "UnreadableFile")
                or (main["requiresTls"] and main["product"] == "Etcd"))


def is_patroni(database):
    return (database["product"], database["layout"]) == ("Postgres", "Elected")


def has_password(database):
    return database["login"] != "NoPassword"


def source_of(database, member):
    return None if member["source"] is None else database["members"][member["source"]]["service"]


def postgres(database, member, _):
    source = source_of(database, member)
    if is_patroni(database):
        wait = f"[ -d $PGDATA/node ] || until pg_isready -q -h {source}; do sleep 0.5; done" if source else ""
        return f"{wait}\nPATRONI_SUPERUSER_PASSWORD={ADMIN} exec patroni /etc/patroni.yml"
    create = f"""initdb --no-sync -U postgres --pwfile <(echo {ADMIN})
        echo "listen_addresses = '*'" >>$PGDATA/postgresql.conf
        printf '%s\\n' 'host replication all all trust' 'host all all all {"md5" if has_password(database) else "trust"}' >>$PGDATA/pg_hba.conf"""
    copy = f"until pg_basebackup -h {source} -U postgres -D $PGDATA -R -N -c fast; do sleep 0.5; done"
    return f"if [ ! -f $PGDATA/PG_VERSION ]; then {copy if source else create}; fi\nchmod 700 $PGDATA\nexec postgres"


def mysql(database, member, number):
    names = [each["service"] for each in database["members"]]
    admin, clerk = (ADMIN, CLERK) if has_password(database) else ("", "")
    statements = ["SET sql_log_bin = 0", f"CREATE USER root@'%' IDENTIFIED BY '{admin}'", "GRANT ALL ON *.* TO root@'%'",
                  "CREATE DATABASE shop", f"CREATE USER clerk@'%' IDENTIFIED BY '{clerk}'", "GRANT ALL ON shop.* TO clerk@'%'"]
    script = "cat >/tmp/first.sql <<END\n" + ";\n".join(statements) + ";\nEND\n"
    common = "--datadir=/var/lib/mysql --socket=/tmp/mysql.sock --skip-name-resolve --innodb-buffer-pool-size=32M"
    own = f"--server-id={number} --log-bin=bin --relay-log=relay --sync-binlog=1"
    own += " --read-only" if member["isReadOnly"] and database["layout"] != "Elected" else ""
    if database["product"] == "MySql":
        common += " --basedir=/usr --plugin-dir=/usr/lib/plugin --innodb-redo-log-capacity=8M --innodb-flush-method=nosync"
        common += " --innodb-doublewrite=0 --mysqlx=0"
        if database["layout"] == "Elected":
            options = ["group-name=6b0e5c1a-7f42-4d39-9c55-2a8d1e3f4b60", "start-on-boot=OFF", "member-expel-timeout=0",
                       f"local-address={member['service']}:33061", "group-seeds=" + ",".join(f"{name}:33061" for name in names),
                       "recovery-get-public-key=ON", "message-cache-size=134217728", "autorejoin-tries=100"]
            own += f" --report-host={member['service']} --gtid-mode=ON --enforce-gtid-consistency --plugin-load-add=group_replication.so"
            own += "".join(" --group-replication-" + option for option in options)
        return script + f"""[ -d /var/lib/mysql/mysql ] || mysqld {common} --initialize-insecure --init-file=/tmp/first.sql
            rm -f /tmp/mysql.sock.lock
            exec mysqld {common} {own}"""
    common += " --innodb-log-file-size=8M"
    create = f"mariadb-install-db {common} --cross-bootstrap --skip-test-db --innodb-flush-log-at-trx-commit=0; first=--init-file=/tmp/first.sql"
    if database["layout"] == "Galera":
        own += (f" --wsrep-on=ON --wsrep-provider=/usr/lib/galera/libgalera_smm.so --wsrep-cluster-address=gcomm://{','.join(names)}"
                " --wsrep-node-address=$(hostname -i) --binlog-format=ROW --wsrep-provider-options='gcache.size=16M;evs.suspect_timeout=PT3S'")
        join = f"mkdir /var/lib/mysql/mysql; until (: </dev/tcp/{names[0]}/3306) 2>/dev/null; do sleep 0.5; done"
        create = create + "; first+=' --wsrep-new-cluster'" if member["service"] == names[0] else join
    return script + f"if [ ! -d /var/lib/mysql/mysql ]; then {create}; fi\nexec mariadbd {common} {own} --log-slave-updates $first"


def redis(database, member, _):
    port = 26379 if member["part"] == "Sentinel" else 6379
    lines = ["protected-mode no"]
    if database["requiresTls"]:
        lines += ["port 0", f"tls-port {port}", "tls-auth-clients no", "tls-replication yes", "tls-cluster yes"]
        lines += [f"tls-{kind}-file /server.pem" for kind in ("cert", "key", "ca-cert")]
    first = database["members"][0]["service"]
    if member["part"] == "Sentinel":
        lines += [f"sentinel monitor shop $(getent hosts {first} | cut -d ' ' -f 1) 6379 2", "sentinel down-after-milliseconds shop 2000",
                  "sentinel failover-timeout shop 10000"] + [f"sentinel auth-pass shop {ADMIN}"] * has_password(database)
    else:
        lines += ["repl-diskless-sync-delay 0"]
        if has_password(database):
            lines += [f"requirepass {ADMIN}", f"masterauth {ADMIN}", f"user clerk on >{CLERK} ~* &* +@all -@dangerous"]
        if database["layout"] == "Sharded":
            lines += ["cluster-enabled yes", "cluster-node-timeout 3000"]
        elif member["source"] is not None:
            lines += [f"replicaof {source_of(database, member)} 6379"]
        lines += [] if database["isCache"] else ["appendonly yes"]
    program = "redis-sentinel" if member["part"] == "Sentinel" else "redis-server"
    return f"until getent hosts {first}; do sleep 0.2; done\ncat >/data/own.conf <<END\n" + "\n".join(lines) + f"\nEND\nexec {program} /data/own.conf"


def mongodb(database, member, _):
    options = "--port 27017 --bind_ip_all --quiet"
    options += " --keyFile /tmp/key" if has_password(database) else ""
    if database["requiresTls"]:
        options += " --tlsMode requireTLS --tlsCertificateKeyFile /server.pem --tlsCAFile /server.pem"
        options += " --tlsAllowConnectionsWithoutCertificates --tlsAllowInvalidHostnames"
    if member["part"] == "Router":
        command = f"mongos --configdb set0/config:27017 {options}"
    else:
        command = f"mongod --dbpath /data/db --wiredTigerCacheSizeGB 0.25 {options}"
        command += "" if database["layout"] == "Single" else f" --replSet set{member['shard']} --oplogSize 64"
        if database["layout"] == "Sharded":
            command += " --shardsvr" if member["part"] == "Data" else " --configsvr"
    return f"rm -f /tmp/key; echo membersonly >/tmp/key; chmod 400 /tmp/key\nGLIBC_TUNABLES=glibc.pthread.rseq=1 exec {command}"


def etcd(database, member, _):
    peers = ",".join("{0}=http://{0}:2380".format(each["service"]) for each in database["members"])
    name = member["service"]
    return (f"unset ETCD_ROOT_PASSWORD ETCD_ROOT_PASSWORD_FILE; exec etcd --name {name} --data-dir /var/lib/postgresql/etcd"
            f" --initial-cluster {peers} --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{name}:2380"
            f" --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://{name}:2379")


def pgbouncer(topology):
    database, (pooler, *others) = topology["databases"][0], topology["fronts"]
    target = f"host=haproxy port={others[0]['port']}" if others else f"host={database['members'][0]['service']}"
    users = {"postgres": ADMIN, "clerk": CLERK}
    if pooler["ownUser"]:
        users = {pooler["ownUser"]: database["password"]}
        target += f" user={database['user']} password={database['password']}"
    settings = ["[databases]", f"* = {target}", "[pgbouncer]", "listen_addr = *", "auth_file = users", "server_login_retry = 1",
                "dns_nxdomain_ttl = 1", "auth_type = " + ("md5" if has_password(database) else "trust")]
    return ("cat >users <<END\n" + "".join(f'"{user}" "{password}"\n' for user, password in users.items())
            + "END\ncat >pool.ini <<END\n" + "\n".join(settings) + "\nEND\nexec pgbouncer pool.ini")


SCRIPTS = {"Postgres": postgres, "MySql": mysql, "MariaDb": mysql, "Redis": redis, "MongoDb": mongodb, "Etcd": etcd}


def start_of(topology, container):
    """Returns a container's image and start script."""
    if container["runs"]:
        database = topology["databases"][container["runs"][0]]
        member = database["members"][container["runs"][1]]
        name = "mongos" if member["part"] == "Router" else "patroni" if is_patroni(database) else IMAGES[database["product"]]
        return name, SCRIPTS[database["product"]](database, member, container["number"])
    if container["service"] == "haproxy":
        return "haproxy", "until haproxy -c -f /etc/haproxy.cfg; do sleep 0.5; done\nexec haproxy -n 300 -f /etc/haproxy.cfg"
    return ("pgbouncer", pgbouncer(topology)) if container["service"] == "pgbouncer" else ("haproxy", "exec sleep 3600")


def write_project(case, directory):
    """Writes compose.json and the files that it mounts. A directory stands for a file that cannot be read."""
    services = {}
    for container in case["containers"]:
        name, script = start_of(case["topology"], container)
        own = directory / "files" / container["service"]
        own.mkdir(parents=True, exist_ok=True)
        volumes = [f"{directory / 'server.pem'}:/server.pem:ro"]
        for path, text in (container["files"] | {"/start.sh": script + "\n"}).items():
            file = own / path.split("/")[-1]
            file.mkdir(exist_ok=True) if text is None else file.write_text(text)
            volumes.append(f"{file}:{path}:ro")
        is_logged = name == "redis" and container["service"] != "cache"
        services[container["service"]] = {
            "image": image(name), "entrypoint": ["bash", "/start.sh"], "dns": "127.0.0.1", "dns_opt": ["timeout:1", "attempts:1"],
            "command": container["command"].split()[1:] * (name == "redis") + ["--appendonly", "yes"] * is_logged + ["for-" + container["service"]],
            "environment": container["variables"], "expose": container["ports"], "volumes": volumes,
        } | ({} if name in ("haproxy", "pgbouncer") else {"user": "999"})
    for service, count in collections.Counter(each["service"] for each in case["containers"]).items():
        services[service]["scale"] = count
    (directory / "compose.json").write_text(json.dumps({"services": services}, indent=1))
