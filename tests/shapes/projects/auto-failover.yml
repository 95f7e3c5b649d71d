# After docs/tutorial/docker-compose.yml of github.com/hapostgres/pg_auto_failover, with two of its three nodes. The monitor
# is a PostgreSQL too, and only libpq's variables name the user.
x-common: &common
  image: ${IMAGE_autofailover}
  dns: 127.0.0.1
  dns_opt: ["timeout:1", "attempts:1"]

x-node: &node
  <<: *common
  depends_on: [monitor]
  environment: {PGUSER: tutorial, PGDATABASE: tutorial}
  command:
    - bash
    - -c
    - |
      # After a kill, the stale file names process 1, and pg_autoctl would take that for another copy of itself.
      rm -rf /tmp/pg_autoctl $$PGDATA/postmaster.pid
      exec pg_autoctl create postgres --no-ssl --auth trust --pg-hba-lan --username tutorial --dbname tutorial \
        --hostname $$HOSTNAME --name $$HOSTNAME --monitor postgresql://autoctl_node@monitor/pg_auto_failover --run

services:
  monitor:
    <<: *common
    hostname: monitor
    command: pg_autoctl create monitor --no-ssl --auth trust --hostname monitor --run
  node1: {<<: *node, hostname: node1}
  node2: {<<: *node, hostname: node2}
