# After docker-compose.yml of github.com/patroni/patroni: three Patroni nodes, three etcd and HAProxy, all from one image.
# Only HAProxy is published, with a port for the primary and one for the replicas. The lease is 12 s instead of 30 s.
x-common: &common
  image: ${IMAGE_patroni}
  dns: 127.0.0.1

x-etcd: &etcd
  <<: *common
  environment:
    ETCD_DATA_DIR: /var/lib/postgresql/etcd
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
  command:
    - bash
    - -c
    - >
      exec etcd --name $$HOSTNAME --initial-advertise-peer-urls http://$$HOSTNAME:2380
      --advertise-client-urls http://$$(hostname -i):2379

x-variables: &variables
  PATRONI_SCOPE: demo
  PATRONI_ETCD3_HOSTS: etcd1:2379,etcd2:2379,etcd3:2379
  PATRONI_SUPERUSER_USERNAME: postgres
  PATRONI_SUPERUSER_PASSWORD: ${PASSWORD}
  PATRONI_REPLICATION_USERNAME: replicator
  PATRONI_REPLICATION_PASSWORD: other-${PASSWORD}

x-patroni: &patroni
  <<: *common
  environment: *variables
  command:
    - bash
    - -c
    - |
      cat >/tmp/patroni.yml <<END
      name: $$HOSTNAME
      restapi: {listen: "0.0.0.0:8008", connect_address: "$$(hostname -i):8008"}
      bootstrap:
        dcs: {ttl: 12, loop_wait: 2, retry_timeout: 5, postgresql: {use_pg_rewind: true}}
        initdb: [data-checksums, no-sync]
        pg_hba: [host replication all all md5, host all all all md5]
      postgresql:
        listen: 0.0.0.0:5432
        connect_address: $$(hostname -i):5432
        data_dir: $$PGDATA/node
        pgpass: /tmp/pgpass
        basebackup: {checkpoint: fast}
      END
      exec patroni /tmp/patroni.yml

services:
  etcd1: {<<: *etcd, hostname: etcd1, container_name: "${PROJECT}-etcd1"}
  etcd2: {<<: *etcd, hostname: etcd2, container_name: "${PROJECT}-etcd2"}
  etcd3: {<<: *etcd, hostname: etcd3, container_name: "${PROJECT}-etcd3"}
  patroni1: {<<: *patroni, hostname: patroni1, container_name: "${PROJECT}-patroni1"}
  patroni2: {<<: *patroni, hostname: patroni2, container_name: "${PROJECT}-patroni2"}
  patroni3: {<<: *patroni, hostname: patroni3, container_name: "${PROJECT}-patroni3"}
  haproxy:
    <<: *common
    container_name: ${PROJECT}-haproxy
    environment: *variables
    depends_on: [patroni1, patroni2, patroni3]
    ports: ["127.0.0.1:${PORT1}:5000", "127.0.0.1:${PORT2}:5001"]
    command:
      - bash
      - -c
      - |
        listen() {
          printf '%s\n' "listen $$1" "bind :$$2" "option httpchk GET /$$1"
          for n in 1 2 3; do echo "server patroni$$n patroni$$n:5432"; done
        }
        {
          printf '%s\n' defaults 'timeout connect 1s' 'timeout client 30m' 'timeout server 30m' 'timeout check 3s'
          echo default-server check port 8008 inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
          listen primary 5000
          listen replica 5001
        } >/tmp/haproxy.cfg
        exec haproxy -n 500 -f /tmp/haproxy.cfg
