# After docker/docker-compose.yml of github.com/supabase/supabase: only a pooler is published, with a port for sessions
# and one for transactions. Its user name includes a tenant, and the database rejects it. PgBouncer stands in for Supavisor.
services:
  db:
    image: ${IMAGE_postgres}
    dns: 127.0.0.1
    restart: unless-stopped
    environment: {POSTGRES_PASSWORD: "${PASSWORD}", POSTGRES_DB: postgres}
  supavisor:
    image: ${IMAGE_pgbouncer}
    dns: 127.0.0.1
    restart: unless-stopped
    depends_on: [db]
    ports: ["127.0.0.1:${PORT1}:5432", "127.0.0.1:${PORT2}:6543"]
    environment: {POSTGRES_PASSWORD: "${PASSWORD}", POSTGRES_DB: postgres, POOLER_TENANT_ID: tenant}
    command:
      - sh
      - -c
      - |
        echo "\"postgres.$$POOLER_TENANT_ID\" \"$$POSTGRES_PASSWORD\"" >users
        pool() {
          printf '%s\n' '[databases]' "postgres = host=db user=postgres password=$$POSTGRES_PASSWORD" '[pgbouncer]' \
            'listen_addr = *' "listen_port = $$2" "pool_mode = $$1" 'auth_file = users' 'server_login_retry = 1' \
            'dns_nxdomain_ttl = 1' >$$1.ini
          exec pgbouncer $$1.ini
        }
        pool transaction 6543 &
        pool session 5432
