# After github.com/XabierBA/mysql-cluster, with MariaDB's Galera in place of Percona's: HAProxy takes turns among three
# nodes. No variable names a database.
x-node: &node
  image: ${IMAGE_mariadb}
  dns: 127.0.0.1
  environment: {MARIADB_ROOT_PASSWORD: "${PASSWORD}"}
  command:
    - bash
    - -c
    - |
      if [ $$HOSTNAME != node1 ]; then
        mkdir -p /var/lib/mysql/mysql
        until (: </dev/tcp/node1/3306) 2>/dev/null || [ -f /var/lib/mysql/grastate.dat ]; do sleep 0.5; done
      elif [ ! -d /var/lib/mysql/mysql ]; then
        first=--wsrep-new-cluster
      fi
      exec docker-entrypoint.sh $$first --wsrep-on=ON --wsrep-provider=/usr/lib/galera/libgalera_smm.so \
        --wsrep-cluster-address=gcomm://node1,node2,node3 --wsrep-node-address=$$(hostname -i) --binlog-format=ROW \
        --wsrep-provider-options='gcache.size=16M;evs.suspect_timeout=PT3S' --innodb-log-file-size=8M

services:
  node1: {<<: *node, hostname: node1}
  node2: {<<: *node, hostname: node2}
  node3: {<<: *node, hostname: node3}
  haproxy:
    image: ${IMAGE_haproxy}
    dns: 127.0.0.1
    depends_on: [node1, node2, node3]
    ports: ["127.0.0.1:${PORT1}:3306"]
    command:
      - bash
      - -c
      - |
        printf '%s\n' defaults 'timeout connect 5s' 'timeout client 1m' 'timeout server 1m' \
          'listen mysql' 'bind :3306' 'balance roundrobin' 'server node'{1' node1',2' node2',3' node3'}':3306 check' >/tmp/haproxy.cfg
        exec haproxy -n 500 -f /tmp/haproxy.cfg
