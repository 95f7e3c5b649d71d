# After bitnami/pgpool/docker-compose.yml of github.com/bitnami/containers: repmgr promotes the standby, and Pgpool-II
# balances the reads. A node that starts copies the primary, if there is one.
x-node: &node
  image: ${IMAGE_repmgr}
  dns: 127.0.0.1
  dns_opt: ["timeout:1", "attempts:1"]
  environment:
    BITNAMI_APP_NAME: postgresql-repmgr
    POSTGRESQL_POSTGRES_PASSWORD: ${PASSWORD}
    POSTGRESQL_DATABASE: shop
  command:
    - bash
    - -ec
    - |
      export PGPASSWORD=$$POSTGRESQL_POSTGRES_PASSWORD PGCONNECT_TIMEOUT=2
      number=$${HOSTNAME#pg-} && other=pg-$$((1 - number))
      printf '%s\n' "node_id=$$((number + 1))" "node_name='$$HOSTNAME'" "data_directory='$$PGDATA'" "failover='automatic'" \
        "conninfo='host=$$HOSTNAME user=postgres dbname=repmgr connect_timeout=2'" reconnect_attempts=2 reconnect_interval=1 \
        "promote_command='repmgr -f /tmp/repmgr.conf standby promote'" \
        "follow_command='repmgr -f /tmp/repmgr.conf standby follow'" >/tmp/repmgr.conf
      other_leads() { psql -h $$other -Atc 'SELECT NOT pg_is_in_recovery() FROM repmgr.nodes' repmgr 2>&1 | grep -qx t; }
      until [ $$number = 0 ] || [ -f $$PGDATA/PG_VERSION ] || other_leads; do sleep 0.5; done
      rm -f $$PGDATA/postmaster.pid
      if other_leads; then
        find $$PGDATA -mindepth 1 -delete
        repmgr -f /tmp/repmgr.conf -h $$other -U postgres -d repmgr standby clone --fast-checkpoint --force
        chmod 700 $$PGDATA && pg_ctl start && repmgr -f /tmp/repmgr.conf standby register --force
      elif [ -f $$PGDATA/PG_VERSION ]; then
        pg_ctl start
      else
        initdb --no-sync --pwfile <(echo $$PGPASSWORD) --auth md5
        printf '%s\n' "listen_addresses='*'" "shared_preload_libraries='repmgr'" >>$$PGDATA/postgresql.conf
        printf 'host %s all all md5\n' all replication >>$$PGDATA/pg_hba.conf
        pg_ctl start && psql -c 'CREATE DATABASE repmgr' -c "CREATE DATABASE $$POSTGRESQL_DATABASE"
        repmgr -f /tmp/repmgr.conf primary register
      fi
      exec repmgrd -f /tmp/repmgr.conf --daemonize=false --no-pid-file

services:
  pg-0: {<<: *node, hostname: pg-0}
  pg-1: {<<: *node, hostname: pg-1}
  pgpool:
    image: ${IMAGE_repmgr}
    dns: 127.0.0.1
    dns_opt: ["timeout:1", "attempts:1"]
    depends_on: [pg-0, pg-1]
    ports: ["127.0.0.1:${PORT1}:5432"]
    environment: {PGPOOL_POSTGRES_PASSWORD: "${PASSWORD}"}
    command:
      - bash
      - -c
      - |
        cd /tmp && password=$$PGPOOL_POSTGRES_PASSWORD
        until PGPASSWORD=$$password psql -h pg-1 -Atc 'SELECT count(*) FROM repmgr.nodes' repmgr 2>&1 | grep -qx 2; do sleep 0.5; done
        printf '%s\n' backend_hostname{0"='pg-0'",1"='pg-1'"} backend_port{0,1}=5432 backend_weight{0,1}=1 "listen_addresses='*'" \
          port=5432 "backend_clustering_mode='streaming_replication'" load_balance_mode=on auto_failback=on auto_failback_interval=5 \
          {socket_dir,pcp_socket_dir,wd_ipc_socket_dir,logdir}"='/tmp'" "pid_file_name='/tmp/pgpool.pid'" \
          {sr,health}_check_period=2 {sr,health}_check_user"='postgres'" {sr,health}_check_password"='$$password'" \
          backend_application_name{0"='pg-0'",1"='pg-1'"} health_check_timeout=5 failover_on_backend_error=off search_primary_node_timeout=0 \
          enable_pool_hba=on "pool_passwd='/tmp/pool_passwd'" >pgpool.conf
        echo 'host all all 0.0.0.0/0 md5' >pool_hba.conf && echo "postgres:TEXT$$password" >pool_passwd && touch pcp.conf
        exec pgpool -n -D -f /tmp/pgpool.conf -a /tmp/pool_hba.conf -F /tmp/pcp.conf
