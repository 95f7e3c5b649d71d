# After docker/docker-compose.yml of github.com/immich-app/immich: an application with PostgreSQL and Valkey, neither of
# which publishes a port. Containers have names of their own, and Docker restarts them all.
x-common: &common
  dns: 127.0.0.1
  restart: always

services:
  server:
    <<: *common
    image: ${IMAGE_app}
    container_name: ${PROJECT}_server
    ports: ["127.0.0.1:${PORT1}:2283"]
    environment:
      DB_PASSWORD: ${PASSWORD}
      DATABASE_URL: postgres://postgres:${PASSWORD}@database/photos
    depends_on: [redis, database]
  redis:
    <<: *common
    image: ${IMAGE_valkey}
    container_name: ${PROJECT}_redis
    healthcheck: {test: redis-cli ping}
  database:
    <<: *common
    image: ${IMAGE_postgres}
    container_name: ${PROJECT}_postgres
    shm_size: 128mb
    volumes: ["database:/var/lib/postgresql/data"]
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD: ${PASSWORD}
      POSTGRES_DB: photos
      POSTGRES_INITDB_ARGS: --data-checksums

volumes: {database: {}}
