# After bitnami/mongodb/docker-compose-replicaset.yml of github.com/bitnami/containers: a primary, a secondary and an
# arbiter, with a key. The script initiates the set and creates the user.
x-member: &member
  image: ${IMAGE_mongo}
  dns: 127.0.0.1
  command:
    - sh
    - -c
    - |
      echo $$MONGODB_REPLICA_SET_KEY | install -m 400 -o mongodb /dev/stdin /tmp/key
      exec docker-entrypoint.sh --replSet shop --keyFile /tmp/key --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet

x-variables: &variables
  MONGODB_REPLICA_SET_KEY: membersonly
  # With the image's own value, the server refuses to start on Linux 6.19 and later.
  GLIBC_TUNABLES: glibc.pthread.rseq=1

services:
  mongodb-primary:
    <<: *member
    environment: {<<: *variables, MONGODB_ROOT_PASSWORD: "${PASSWORD}"}
  mongodb-secondary:
    <<: *member
    environment: {<<: *variables, MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD: "${PASSWORD}"}
  mongodb-arbiter:
    <<: *member
    environment: {<<: *variables, MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD: "${PASSWORD}"}
