# After docker-compose.yml of github.com/outline/outline: PostgreSQL and Redis with published ports, and an application
# that nothing restarts.
services:
  postgres:
    image: ${IMAGE_postgres}
    dns: 127.0.0.1
    ports: ["127.0.0.1:${PORT1}:5432"]
    environment: {POSTGRES_USER: editor, POSTGRES_PASSWORD: "${PASSWORD}", POSTGRES_DB: wiki}
  redis:
    image: ${IMAGE_redis}
    dns: 127.0.0.1
    ports: ["127.0.0.1:${PORT2}:6379"]
  web:
    image: ${IMAGE_app}
    dns: 127.0.0.1
    ports: ["127.0.0.1:${PORT3}:3000"]
    environment: {DATABASE_URL: "postgres://editor:${PASSWORD}@postgres/wiki"}
    depends_on: [postgres, redis]
