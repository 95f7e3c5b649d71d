#!/bin/bash
# The entry point of the stand-in images. Like the official ones, it completes the command, runs the server as its own
# user, and initialises PostgreSQL and MariaDB from their variables. MongoDB gets no user, since there is no shell for it.
set -e
IFS=: read -r user _ _ _ _ home _ < <(tail -n 1 /etc/passwd)
case $user in
  redis | valkey) server=$user-server ;;
  mysql) server=mariadbd ;;
  mongodb) server=mongod ;;
  *) server=$user ;;
esac
case $1 in -* | *.conf) set -- "$server" "$@" ;; esac
[ "$1" = "$server" ] || exec "$@"
for name in POSTGRES_{USER,PASSWORD,DB} MARIADB_{ROOT_PASSWORD,USER,PASSWORD,DATABASE}; do
  file=${name}_FILE
  [ -z "${!file}" ] || export "$name=$(<"${!file}")"
  unset "$file"
done
if [ "$UID" = 0 ]; then
  chown -R "$user" "$home"
  exec setpriv --reuid "$user" --regid "$user" --clear-groups "$0" "$@"
fi

create_database() (
  export POSTGRES_USER=${POSTGRES_USER:-postgres}
  export POSTGRES_DB=${POSTGRES_DB:-$POSTGRES_USER}
  initdb --no-sync -U "$POSTGRES_USER" --pwfile <(echo "${POSTGRES_PASSWORD:-unused}") $POSTGRES_INITDB_ARGS
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"
  pg_ctl start -o "-h ''"
  [ "$POSTGRES_DB" = postgres ] || psql -U "$POSTGRES_USER" -c "CREATE DATABASE \"$POSTGRES_DB\"" postgres
  for file in /docker-entrypoint-initdb.d/*; do
    case $file in
      *.sh) . "$file" ;;
      *.sql) psql -U "$POSTGRES_USER" -v ON_ERROR_STOP=1 -f "$file" "$POSTGRES_DB" ;;
    esac
  done
  pg_ctl stop
)

# As in the official image, a replica receives the application's database and user, but not the other users.
first_statements() {
  echo "SET sql_log_bin = 0;"
  echo "GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD' WITH GRANT OPTION;"
  if [ -n "$MARIADB_MASTER_HOST" ]; then
    echo "CHANGE MASTER TO master_host = '$MARIADB_MASTER_HOST', master_user = '$MARIADB_REPLICATION_USER',"
    echo "  master_password = '$MARIADB_REPLICATION_PASSWORD', master_connect_retry = 1;"
    echo "START REPLICA;"
  elif [ -n "$MARIADB_REPLICATION_USER" ]; then
    echo "GRANT REPLICATION REPLICA ON *.* TO $MARIADB_REPLICATION_USER IDENTIFIED BY '$MARIADB_REPLICATION_PASSWORD';"
  fi
  echo "SET sql_log_bin = 1;"
  [ -z "$MARIADB_DATABASE" ] || echo "CREATE DATABASE $MARIADB_DATABASE;"
  [ -z "$MARIADB_USER" ] || echo "GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER IDENTIFIED BY '$MARIADB_PASSWORD';"
}

case $server in
  app)
    until psql "$DATABASE_URL" -c '' 2>/dev/null; do sleep 1; done
    exec psql "$DATABASE_URL" -o /dev/null <<<'SELECT 1 \watch 0.5' ;;
  mariadbd)
    if [ -n "$MARIADB_ROOT_PASSWORD" ] && [ ! -d "$home/mysql" ]; then
      mariadb-install-db --datadir="$home" --cross-bootstrap --skip-test-db --innodb-flush-log-at-trx-commit=0 \
        --innodb-log-file-size=8M
      first_statements >/tmp/first.sql
      set -- "$@" --init-file=/tmp/first.sql
    fi
    # The official image has these in its configuration file.
    [ -z "$MARIADB_ROOT_PASSWORD" ] || set -- "$@" --datadir="$home" --skip-name-resolve ;;
  mongod)
    [[ $* = *--bind_ip* ]] || set -- "$@" --bind_ip_all ;;
  postgres)
    [ -f "$PGDATA/PG_VERSION" ] || create_database
    chmod 700 "$PGDATA" ;;
  # The official builds turn protected mode off in the source code.
  *-server) set -- "$@" --protected-mode no ;;
  haproxy) set -- haproxy -W -db "${@:2}" ;;
esac
exec "$@"
