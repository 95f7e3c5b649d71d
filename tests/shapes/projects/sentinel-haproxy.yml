# After github.com/880831ian/docker-compose-redis-sentinel-haproxy: HAProxy sends connections to every server that calls
# itself a primary. A restarted one does so until the Sentinels demote it, and then loses the writes that it took.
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
    command: >
      redis-server --appendonly yes --requirepass ${PASSWORD} --masterauth ${PASSWORD} --repl-diskless-sync-delay 0
      --replica-announce-ip redis1
  redis2:
    <<: *common
    command: >
      redis-server --appendonly yes --requirepass ${PASSWORD} --masterauth ${PASSWORD} --repl-diskless-sync-delay 0
      --replica-announce-ip redis2 --replicaof redis1 6379
  redis3:
    <<: *common
    command: >
      redis-server --appendonly yes --requirepass ${PASSWORD} --masterauth ${PASSWORD} --repl-diskless-sync-delay 0
      --replica-announce-ip redis3 --replicaof redis1 6379
  sentinel1: {<<: *sentinel, hostname: sentinel1}
  sentinel2: {<<: *sentinel, hostname: sentinel2}
  sentinel3: {<<: *sentinel, hostname: sentinel3}
  haproxy:
    image: ${IMAGE_haproxy}
    dns: 127.0.0.1
    depends_on: [redis1, redis2, redis3]
    ports: ["127.0.0.1:${PORT1}:6379"]
    command:
      - bash
      - -c
      - |
        {
          printf '%s\n' defaults 'timeout connect 5s' 'timeout client 10s' 'timeout server 10s' \
            'listen writes' 'bind :6379' 'balance roundrobin' 'option tcp-check' \
            'tcp-check send AUTH\ ${PASSWORD}\r\n' 'tcp-check expect string +OK' \
            'tcp-check send INFO\ replication\r\n' 'tcp-check expect string role:master'
          for n in 1 2 3; do echo "server redis$$n redis$$n:6379 check inter 1s"; done
        } >/tmp/haproxy.cfg
        exec haproxy -n 500 -f /tmp/haproxy.cfg
