"""A primary and its replica behind HAProxy, as local processes, with a shell script for each kind of failover."""
import os
import shlex
import socket
import subprocess
import time
from glob import glob

PASSWORD = "tea-4-two"


def shell(command):
    return subprocess.run(["bash", "-ec", command], check=True, capture_output=True, text=True, cwd="/").stdout


def eventually(check):
    deadline = time.monotonic() + 90
    while True:
        try:
            if check():
                return
        except (subprocess.CalledProcessError, OSError):
            pass
        if time.monotonic() > deadline:
            raise TimeoutError("a server did not become ready")
        time.sleep(0.3)


class Pair:
    """Node 1 is the first primary. Subclasses give the commands for one store."""

    def __init__(self, directory, template):
        listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]
        *self.ports, self.shop_port = (listener.getsockname()[1] for listener in listeners)
        for listener in listeners:
            listener.close()
        self.directory = directory
        self.template = template

    def start(self):
        self.start_nodes()
        (self.directory / "haproxy.cfg").write_text("\n".join([
            "global", f"stats socket {self.directory}/admin level admin", "maxconn 500", "listen store",
            f"bind 127.0.0.1:{self.ports[0]}", "timeout connect 1s", "timeout client 30m", "timeout server 30m",
            f"server one 127.0.0.1:{self.ports[1]}", f"server two 127.0.0.1:{self.ports[2]} disabled", ""]))
        shell(f"PATH=$PATH:/usr/sbin haproxy -D -p {self.directory}/0.pid -f {self.directory}/haproxy.cfg")

    def stop(self):
        shell("; ".join(self.signal("KILL", node) + " || true" for node in (0, 1, 2)))

    def signal(self, name, node):
        return f"{{ pid=$(head -n 1 {self.directory}/{node}.pid) && kill -{name} $pid $(ps -o pid= --ppid $pid); }}"

    def failover(self, kind):
        """The proxy moves to node 2 after 1.5 s. Node 1 returns 3 s later, as a replica."""
        begin = {"kill": self.signal("KILL", 1), "pause": self.signal("STOP", 1), "switchover": self.demote()}[kind]
        switch = (f"import socket; s = socket.socket(socket.AF_UNIX); s.connect('{self.directory}/admin'); "
                  "s.send(b'enable server store/two; disable server store/one\\n'); s.recv(99)")
        return "\n".join(["cd /", begin, "sleep 1.5", self.promote(), f"/usr/bin/python3 -Sc {shlex.quote(switch)}", "sleep 3",
                          self.signal("CONT", 1) if kind == "pause" else "", self.rejoin(kind)])


class Redis(Pair):
    def url(self):
        return f"redis://127.0.0.1:{self.ports[0]}"

    @staticmethod
    def prepare(template):
        pass

    def launch(self, node, primary):
        follow = f"--replicaof 127.0.0.1 {self.ports[primary]}" if primary else ""
        return (f"redis-server --bind 127.0.0.1 --port {self.ports[node]} --dir {self.directory} --dbfilename {node}.rdb "
                f"--save '' --repl-diskless-sync-delay 0 --daemonize yes --pidfile {self.directory}/{node}.pid {follow}")

    def start_nodes(self):
        shell(self.launch(1, None) + ";" + self.launch(2, 1))
        eventually(lambda: "state=online" in shell(f"redis-cli -p {self.ports[1]} info replication"))

    def demote(self):
        return f"redis-cli -p {self.ports[1]} replicaof 127.0.0.1 {self.ports[2]}"

    def promote(self):
        return f"redis-cli -p {self.ports[2]} replicaof no one"

    def rejoin(self, kind):
        return self.launch(1, 2) if kind == "kill" else self.demote()

    def orders(self):
        return shell(f"redis-cli -p {self.ports[2]} smembers orders").split()


class MariaDb(Pair):
    SMALL = "--innodb-log-file-size=8M --innodb-buffer-pool-size=16M"

    def url(self):
        return f"mysql://shop:{PASSWORD}@127.0.0.1:{self.ports[0]}/shop"

    @staticmethod
    def prepare(template):
        shell(f"mariadb-install-db --no-defaults --datadir={template} --auth-root-authentication-method=normal --skip-test-db "
              + MariaDb.SMALL)

    def sql(self, node, statements):
        return f"mariadb --no-defaults -uroot -S {self.directory}/{node}.sock -Ne {shlex.quote(statements)}"

    def launch(self, node, options=""):
        files = f"{self.directory}/{node}"
        return (f"PATH=$PATH:/usr/sbin mariadbd --no-defaults --user=$(id -un) --datadir={files} --socket={files}.sock "
                f"--pid-file={files}.pid --bind-address=127.0.0.1 --port={self.ports[node]} --server-id={node} --log-bin=log "
                f"--log-slave-updates --skip-name-resolve {self.SMALL} {options} >{files}.log 2>&1 &\n"
                f"for _ in $(seq 200); do {self.sql(node, 'DO 1')} 2>/dev/null && break; sleep 0.3; done")

    def follow(self, node, primary):
        return self.sql(node, f"SET GLOBAL read_only=1; CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_USER='root', "
                              f"MASTER_PORT={self.ports[primary]}, MASTER_USE_GTID=current_pos; START SLAVE")

    def start_nodes(self):
        for node in 1, 2:
            shell(f"cp -a {self.template} {self.directory}/{node}\n" + self.launch(node))
        shell(self.sql(1, "CREATE DATABASE shop; CREATE TABLE shop.orders (id CHAR(36) PRIMARY KEY); "
                          f"CREATE USER shop IDENTIFIED BY '{PASSWORD}'; GRANT ALL ON shop.* TO shop"))
        shell(self.follow(2, 1))

    def demote(self):
        return self.sql(1, "SET GLOBAL read_only=1")

    def promote(self):
        return self.sql(2, "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only=0")

    def rejoin(self, kind):
        # Node 1 may have writes that node 2 lacks, so it takes over the position of node 2.
        position = self.sql(2, "SELECT CONCAT('SET GLOBAL gtid_slave_pos=', QUOTE(@@gtid_binlog_pos))")
        reset = f'{self.sql(1, "SET GLOBAL read_only=1; RESET MASTER;")}"$({position})"'
        return "\n".join([self.launch(1, "--read-only") if kind == "kill" else "", "" if kind == "switchover" else reset,
                          self.follow(1, 2)])

    def orders(self):
        return shell(self.sql(2, "SELECT id FROM shop.orders")).split()


class Postgres(Pair):
    # The server refuses to run as root.
    TOOL = ("setpriv --reuid postgres --regid postgres --clear-groups " if os.getuid() == 0 else "") \
        + max(glob("/usr/lib/postgresql/*/bin/"), default="")

    def url(self):
        return f"postgres://shop:{PASSWORD}@127.0.0.1:{self.ports[0]}/shop"

    @staticmethod
    def prepare(template):
        shell(f"{Postgres.TOOL}initdb -D {template} -U shop --auth=trust --no-sync --wal-segsize=1")

    def sql(self, node, statement, database="shop"):
        return f"psql -XAth 127.0.0.1 -p {self.ports[node]} -U shop -c {shlex.quote(statement)} {database}"

    def launch(self, node):
        files = f"{self.directory}/{node}"
        return (f"ln -sf {files}/postmaster.pid {files}.pid; {self.TOOL}pg_ctl start -D {files} -l {files}.log -o "
                f"'-h 127.0.0.1 -p {self.ports[node]} -k {self.directory} -c fsync=off -B 16MB -c shared_memory_type=mmap "
                "-c dynamic_shared_memory_type=mmap' >/dev/null")

    def clone(self, node, primary):
        return (f"{self.TOOL}pg_basebackup -h 127.0.0.1 -p {self.ports[primary]} -U shop -D {self.directory}/{node} -RNc fast\n"
                + self.launch(node))

    def start_nodes(self):
        shell(f"cp -a {self.template} {self.directory}/1\n" + self.launch(1))
        shell(self.sql(1, "CREATE DATABASE shop", "postgres") + ";" + self.sql(1, "CREATE TABLE orders (id text PRIMARY KEY)"))
        shell(self.clone(2, 1))

    def stop(self):
        shell("; ".join(f"{self.signal('CONT', node)} && {self.halt(node, 'immediate')} || true" for node in (1, 2)))
        super().stop()

    def halt(self, node, mode):
        return f"{self.TOOL}pg_ctl stop -D {self.directory}/{node} -m {mode}"

    def demote(self):
        return self.halt(1, "fast")

    def promote(self):
        return f"{self.TOOL}pg_ctl promote -D {self.directory}/2"

    def rejoin(self, kind):
        return (self.demote() if kind == "pause" else "") + f"\nrm -rf {self.directory}/1\n" + self.clone(1, 2)

    def orders(self):
        return shell(self.sql(2, "SELECT id FROM orders")).split()
