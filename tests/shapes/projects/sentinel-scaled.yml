# After the README of bitnami/redis-sentinel in github.com/bitnami/containers: the replicas and the Sentinels are scaled
# services, and each server writes its configuration from variables.
x-server: &server
  image: ${IMAGE_redis}
  dns: 127.0.0.1
  command:
    - bash
    - -c
    - |
      printf '%s\n' 'appendonly yes' "requirepass $$REDIS_PASSWORD" "masterauth $$REDIS_PASSWORD" >/tmp/server.conf
      [ -z "$$REDIS_MASTER_HOST" ] || echo "replicaof $$REDIS_MASTER_HOST 6379" >>/tmp/server.conf
      exec docker-entrypoint.sh /tmp/server.conf

services:
  redis:
    <<: *server
    environment: {REDIS_PASSWORD: "${PASSWORD}"}
  redis-slave:
    <<: *server
    scale: 2
    depends_on: [redis]
    environment: {REDIS_PASSWORD: "${PASSWORD}", REDIS_MASTER_HOST: redis}
  redis-sentinel:
    image: ${IMAGE_redis}
    dns: 127.0.0.1
    scale: 3
    depends_on: [redis, redis-slave]
    environment: {REDIS_MASTER_PASSWORD: "${PASSWORD}"}
    command:
      - bash
      - -c
      - |
        until redis-cli -h redis -a $$REDIS_MASTER_PASSWORD info replication 2>&1 | grep -q slaves:2; do sleep 0.3; done
        [ -f sentinel.conf ] || printf 'sentinel %s\n' "monitor shop $$(getent hosts redis | cut -d ' ' -f 1) 6379 2" \
          "auth-pass shop $$REDIS_MASTER_PASSWORD" 'down-after-milliseconds shop 2000' 'failover-timeout shop 10000' \
          >sentinel.conf
        exec redis-sentinel sentinel.conf
