# A primary and its standby behind HAProxy, beside an application and an unrelated database. Only HAProxy is published.
services:
  primary:
    image: ${IMAGE_postgres}
    restart: always
    environment: {POSTGRES_PASSWORD: only-for-tests}
    command:
      - sh
      - -c
      - |
        echo "CREATE USER app PASSWORD 'shop-secret'; CREATE DATABASE app OWNER app" >/docker-entrypoint-initdb.d/app.sql
        echo 'echo host replication all all scram-sha-256 >>$$PGDATA/pg_hba.conf' >/docker-entrypoint-initdb.d/hba.sh
        exec docker-entrypoint.sh postgres -c fsync=off -c wal_keep_size=64MB
  a-standby:
    image: ${IMAGE_postgres}
    user: postgres
    cpus: 0.9
    environment: {PGPASSWORD: only-for-tests}
    command:
      - sh
      - -c
      - |
        until [ -f $$PGDATA/standby.signal ]; do pg_basebackup -h primary -D $$PGDATA -R -N -c fast || sleep 0.3; done
        exec docker-entrypoint.sh postgres -p 5433 -c fsync=off -c wal_retrieve_retry_interval=200ms -c wal_receiver_status_interval=1
    depends_on: [primary]
  analytics:
    image: ${IMAGE_postgres}
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: shop-secret}
    command: -c fsync=off
  balancer:
    image: ${IMAGE_haproxy}
    ports: ["127.0.0.1:${PORT}:5432"]
    command:
      - sh
      - -c
      - |
        printf 'listen db\n bind :5432\n maxconn 100\n timeout connect 1s\n server primary primary:5432\n' >/tmp/cfg
        exec haproxy -n 100 -f /tmp/cfg
    depends_on: [primary]
  app:
    image: ${IMAGE_postgres}
    command: sleep 3600
