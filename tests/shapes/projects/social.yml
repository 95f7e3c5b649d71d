# After docker-compose.yml of github.com/mastodon/mastodon: PostgreSQL without a password and Redis, both only on an
# internal network. The application is on two networks.
x-common: &common
  dns: 127.0.0.1
  restart: always
  networks: [inner]

services:
  db:
    <<: *common
    image: ${IMAGE_postgres}
    environment: {POSTGRES_HOST_AUTH_METHOD: trust}
    healthcheck: {test: pg_isready -U postgres}
  redis:
    <<: *common
    image: ${IMAGE_redis}
    healthcheck: {test: redis-cli ping}
  web:
    <<: *common
    image: ${IMAGE_app}
    networks: [inner, outer]
    ports: ["127.0.0.1:${PORT1}:3000"]
    environment: {DATABASE_URL: "postgres://postgres@db/postgres"}
    depends_on: [db, redis]

networks:
  inner: {internal: true}
  outer: {}
