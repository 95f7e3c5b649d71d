# After nginx-golang-postgres in github.com/docker/awesome-compose, where the password is a secret. Added to it are a
# read-only root with a tmpfs at /tmp, and an unrelated database with another password.
x-hardened: &hardened
  image: ${IMAGE_postgres}
  dns: 127.0.0.1
  restart: unless-stopped
  user: postgres
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp, "/var/run/postgresql:uid=999,gid=999"]

services:
  db:
    <<: *hardened
    secrets: [db-password]
    volumes: ["db:/var/lib/postgresql/data"]
    environment: {POSTGRES_DB: example, POSTGRES_PASSWORD_FILE: /run/secrets/db-password}
    healthcheck: {test: pg_isready, interval: 10s}
  metrics:
    <<: *hardened
    ports: ["127.0.0.1:${PORT1}:5432"]
    environment: {POSTGRES_PASSWORD: "other-${PASSWORD}"}

secrets:
  db-password: {file: password.txt}

volumes: {db: {}}
