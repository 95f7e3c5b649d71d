# After issue 9103 of github.com/redis/redis: three servers and three Sentinels, which announce their service names.
# All ports are published. The servers have a password among their arguments. A primary is given up after 2 s.
x-common: &common
  image: ${IMAGE_redis}
  dns: 127.0.0.1

x-sentinel: &sentinel
  <<: *common
  depends_on: [redis1, redis2, redis3]
  command:
    - bash
    - -c
    - |
      until redis-cli -h redis1 -a ${PASSWORD} info replication 2>&1 | grep -q slaves:2; do sleep 0.3; done
      # Docker's DNS forgets a container that is down. Without these entries, the Sentinels never replace it.
      getent hosts redis1 redis2 redis3 >>/etc/hosts
      [ -f sentinel.conf ] || printf 'sentinel %s\n' 'resolve-hostnames yes' 'announce-hostnames yes' \
        "announce-ip $$HOSTNAME" 'monitor shop redis1 6379 2' 'auth-pass shop ${PASSWORD}' \
        'down-after-milliseconds shop 2000' 'failover-timeout shop 10000' >sentinel.conf
      exec redis-sentinel sentinel.conf

services:
  redis1:
    <<: *common
    ports: ["127.0.0.1:${PORT4}:6379"]
    command: >
      redis-server --appendonly yes --requirepass ${PASSWORD} --masterauth ${PASSWORD} --repl-diskless-sync-delay 0
      --replica-announce-ip redis1
  redis2:
    <<: *common
    ports: ["127.0.0.1:${PORT5}:6379"]
    command: >
      redis-server --appendonly yes --requirepass ${PASSWORD} --masterauth ${PASSWORD} --repl-diskless-sync-delay 0
      --replica-announce-ip redis2 --replicaof redis1 6379
  redis3:
    <<: *common
    ports: ["127.0.0.1:${PORT6}:6379"]
    command: >
      redis-server --appendonly yes --requirepass ${PASSWORD} --masterauth ${PASSWORD} --repl-diskless-sync-delay 0
      --replica-announce-ip redis3 --replicaof redis1 6379
  sentinel1: {<<: *sentinel, hostname: sentinel1, ports: ["127.0.0.1:${PORT1}:26379"]}
  sentinel2: {<<: *sentinel, hostname: sentinel2, ports: ["127.0.0.1:${PORT2}:26379"]}
  sentinel3: {<<: *sentinel, hostname: sentinel3, ports: ["127.0.0.1:${PORT3}:26379"]}
