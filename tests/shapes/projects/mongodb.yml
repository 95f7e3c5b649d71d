# After github.com/UpSync-Dev/docker-compose-mongo-replica-set: three members without a login. Each listens on the port
# that it publishes, and announces its service name. The script initiates the set, since the image has no shell.
x-member: &member
  image: ${IMAGE_mongo}
  dns: 127.0.0.1
  # With the image's own value, the server refuses to start on Linux 6.19 and later.
  environment: {GLIBC_TUNABLES: glibc.pthread.rseq=1}

services:
  mongo1:
    <<: *member
    container_name: ${PROJECT}-mongo1
    command: --replSet shop --bind_ip_all --port ${PORT1} --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
    ports: ["127.0.0.1:${PORT1}:${PORT1}"]
  mongo2:
    <<: *member
    container_name: ${PROJECT}-mongo2
    command: --replSet shop --bind_ip_all --port ${PORT2} --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
    ports: ["127.0.0.1:${PORT2}:${PORT2}"]
  mongo3:
    <<: *member
    container_name: ${PROJECT}-mongo3
    command: --replSet shop --bind_ip_all --port ${PORT3} --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
    ports: ["127.0.0.1:${PORT3}:${PORT3}"]
