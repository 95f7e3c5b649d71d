# A variant of mongodb.yml with a key file and a login, in which only the first member publishes a port.
# The script initiates the set and creates the user, since the image has no shell.
x-member: &member
  image: ${IMAGE_mongo}
  dns: 127.0.0.1
  command:
    - sh
    - -c
    - |
      echo membersonly | install -m 400 -o mongodb /dev/stdin /tmp/key
      exec docker-entrypoint.sh --replSet shop --keyFile /tmp/key --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
  environment: &variables
    # With the image's own value, the server refuses to start on Linux 6.19 and later.
    GLIBC_TUNABLES: glibc.pthread.rseq=1

services:
  mongo1:
    <<: *member
    ports: ["127.0.0.1:${PORT1}:27017"]
    environment:
      <<: *variables
      MONGO_INITDB_ROOT_USERNAME: root
      MONGO_INITDB_ROOT_PASSWORD: ${PASSWORD}
  mongo2: *member
  mongo3: *member
