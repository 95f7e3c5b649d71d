# After github.com/hyeonsangjeon/mariadb-galera-cluster: three nodes, each with a published port. Here they have the
# official image's variables, and the first node founds the cluster only once, so that it can rejoin.
x-node: &node
  image: ${IMAGE_mariadb}
  dns: 127.0.0.1
  environment:
    MARIADB_ROOT_PASSWORD: ${PASSWORD}
    MARIADB_DATABASE: shop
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
  node1: {<<: *node, hostname: node1, ports: ["127.0.0.1:${PORT1}:3306"]}
  node2: {<<: *node, hostname: node2, ports: ["127.0.0.1:${PORT2}:3306"]}
  node3: {<<: *node, hostname: node3, ports: ["127.0.0.1:${PORT3}:3306"]}
