# After bitnami/redis-cluster in github.com/bitnami/containers: three shards with a replica each, and no published port.
# The password gets from a variable into a configuration file. The node timeout is 3 s instead of 15 s.
x-node: &node
  image: ${IMAGE_redis}
  dns: 127.0.0.1
  environment:
    REDIS_PASSWORD: ${PASSWORD}
    REDIS_NODES: &nodes redis-node-0 redis-node-1 redis-node-2 redis-node-3 redis-node-4 redis-node-5
  command:
    - sh
    - -c
    - |
      printf '%s\n' "requirepass $$REDIS_PASSWORD" "masterauth $$REDIS_PASSWORD" 'appendonly yes' \
        'cluster-enabled yes' 'cluster-node-timeout 3000' 'repl-diskless-sync-delay 0' >/tmp/redis.conf
      exec docker-entrypoint.sh /tmp/redis.conf

services:
  redis-node-0: {<<: *node, volumes: ["data-0:/data"]}
  redis-node-1: {<<: *node, volumes: ["data-1:/data"]}
  redis-node-2: {<<: *node, volumes: ["data-2:/data"]}
  redis-node-3: {<<: *node, volumes: ["data-3:/data"]}
  redis-node-4: {<<: *node, volumes: ["data-4:/data"]}
  redis-node-5: {<<: *node, volumes: ["data-5:/data"]}
  redis-cluster-init:
    <<: *node
    depends_on: [redis-node-0, redis-node-1, redis-node-2, redis-node-3, redis-node-4, redis-node-5]
    environment: {REDISCLI_AUTH: "${PASSWORD}", REDIS_NODES: *nodes}
    command:
      - sh
      - -c
      - |
        addresses=$$(getent hosts $$REDIS_NODES | sed 's/ .*/:6379/')
        until redis-cli --cluster create $$addresses --cluster-replicas 1 --cluster-yes; do sleep 1; done

volumes: {data-0: {}, data-1: {}, data-2: {}, data-3: {}, data-4: {}, data-5: {}}
