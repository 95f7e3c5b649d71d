# After github.com/minhhungit/mongodb-cluster-docker-compose, reduced to one configuration server and one shard of three.
x-common: &common
  dns: 127.0.0.1
  dns_opt: ["timeout:1", "attempts:1"]
  # With the image's own value, the server refuses to start on Linux 6.19 and later.
  environment: {GLIBC_TUNABLES: glibc.pthread.rseq=1}

x-shard: &shard
  <<: *common
  image: ${IMAGE_mongo}
  command: --shardsvr --replSet shop --port 27017 --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet

services:
  config:
    <<: *common
    image: ${IMAGE_mongo}
    command: --configsvr --replSet config --port 27017 --dbpath /data/configdb --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
  shard1: *shard
  shard2: *shard
  shard3: *shard
  router:
    <<: *common
    image: ${IMAGE_mongos}
    command: mongos --configdb config/config:27017 --bind_ip_all --quiet
    ports: ["127.0.0.1:${PORT1}:27017"]
