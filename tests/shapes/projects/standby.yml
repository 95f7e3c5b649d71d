# After bitnami/postgresql/docker-compose-replication.yml of github.com/bitnami/containers. Nothing promotes the standby.
x-variables: &variables
  BITNAMI_APP_NAME: postgresql
  POSTGRESQL_PASSWORD: ${PASSWORD}

services:
  postgresql-master:
    image: ${IMAGE_postgres}
    dns: 127.0.0.1
    environment: {<<: *variables, POSTGRESQL_DATABASE: shop}
    command:
      - sh
      - -c
      - |
        echo 'echo host replication all all scram-sha-256 >>$$PGDATA/pg_hba.conf' >/docker-entrypoint-initdb.d/hba.sh
        POSTGRES_PASSWORD=$$POSTGRESQL_PASSWORD POSTGRES_DB=$$POSTGRESQL_DATABASE exec docker-entrypoint.sh postgres
  postgresql-slave:
    image: ${IMAGE_postgres}
    dns: 127.0.0.1
    user: postgres
    depends_on: [postgresql-master]
    environment: {<<: *variables, POSTGRESQL_MASTER_HOST: postgresql-master}
    command:
      - sh
      - -c
      - |
        export PGPASSWORD=$$POSTGRESQL_PASSWORD
        until [ -f $$PGDATA/standby.signal ]; do
          pg_basebackup -h $$POSTGRESQL_MASTER_HOST -D $$PGDATA -R -N -c fast || sleep 0.5
        done
        exec docker-entrypoint.sh postgres
