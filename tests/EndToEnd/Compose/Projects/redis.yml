# A primary, a replica and three Sentinels, all from one image.
x-sentinel: &sentinel
  image: ${IMAGE_redis}
  depends_on: [first, second]
  command:
    - sh
    - -c
    - |
      until redis-cli -h first info replication | grep -q state=online; do sleep 0.2; done
      echo "sentinel monitor shop $$(getent ahostsv4 first | head -n 1 | cut -d ' ' -f 1) 6379 2" >sentinel.conf
      echo "sentinel down-after-milliseconds shop 2000" >>sentinel.conf
      echo "sentinel failover-timeout shop 3000" >>sentinel.conf
      exec redis-server sentinel.conf --sentinel

services:
  first:
    image: ${IMAGE_redis}
    command: --repl-diskless-sync-delay 0
  second:
    image: ${IMAGE_redis}
    command: --repl-diskless-sync-delay 0 --replicaof first 6379
    depends_on: [first]
  sentinel1:
    <<: *sentinel
    ports: ["127.0.0.1:${PORT}:26379"]
  sentinel2: *sentinel
  sentinel3: *sentinel
