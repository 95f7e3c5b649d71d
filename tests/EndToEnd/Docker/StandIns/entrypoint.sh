#!/bin/bash
# The entry point of the stand-in images. Like the official ones, it completes the command, runs the server as its own
# user, and initialises PostgreSQL from the POSTGRES_* variables. It does not initialise MariaDB or MongoDB.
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

case $server in
  postgres)
    [ -f "$PGDATA/PG_VERSION" ] || create_database
    chmod 700 "$PGDATA" ;;
  # The official builds turn protected mode off in the source code.
  *-server) set -- "$@" --protected-mode no ;;
  haproxy) set -- haproxy -W -db "${@:2}" ;;
esac
exec "$@"
