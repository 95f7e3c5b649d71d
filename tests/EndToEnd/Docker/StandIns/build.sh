#!/usr/bin/env bash
# Builds a stand-in for a store's official image from the installed programs, and prints its name. It has the users,
# paths, volumes and variables of the official Dockerfile. Exits with 3 if a program is not installed.
#   build.sh postgres|patroni|repmgr|autofailover|pgbouncer|mariadb|mysql|mongo|mongos|redis|valkey|etcd|nats|haproxy|app|shop
set -euo pipefail
umask 022
store=$1
here=$(cd "$(dirname "$0")" && pwd)
PATH=$PATH:/usr/sbin:/sbin

# The name is local, so it can neither replace a developer's image nor be pulled from a public registry.
image=localhost/testbed-stand-in-$store:$(cat "$here"/*.sh | cksum | cut -d ' ' -f 1)
if docker image inspect "$image" >/dev/null 2>&1; then
  echo "$image"
  exit
fi

# "copied" holds links to this machine's files, which tar follows. "owned" holds the directories of the store's user.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{copied,owned,plain/etc}
echo 'root:x:0:0::/root:/bin/sh' >"$work/plain/etc/passwd"
echo 'root:x:0:' >"$work/plain/etc/group"
for directory in bin sbin lib lib64; do ln -s "usr/$directory" "$work/plain/$directory"; done
path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
binaries=() owned=() changes=() uid=0

missing() { echo "$1 is not installed" >&2; exit 3; }
declares() { for line; do changes+=(--change "$line"); done; }

# copy SOURCE [TARGET]
copy() {
  local target=$work/copied${2:-$1}
  [ -e "$1" ] || missing "$1"
  [ -d "${target%/*}" ] || mkdir -p "${target%/*}"
  [ -e "$target" ] || ln -s "$1" "$target"
}

# programs DIRECTORY NAME...
programs() {
  local name source
  for name in "${@:2}"; do
    source=$(type -P "$name") || missing "$name"
    [ ! -L "$source" ] || source=$(realpath "$source")
    copy "$source" "$1/$name"
    binaries+=("$source")
  done
}

# distribution USER ID HOME [DIRECTORY...]: the usual tools, the store's user and the entry point.
distribution() {
  uid=$2 owned=("${@:3}")
  echo "$1:x:$uid:$uid::$3:/bin/sh" >>"$work/plain/etc/passwd"
  echo "$1:x:$uid:" >>"$work/plain/etc/group"
  mkdir -m 1777 "$work/plain/tmp"
  programs /usr/bin sh bash cat chmod chown cp cut date dirname echo env find getent grep head hostname id install ls \
    mkdir mv rm sed setpriv sleep sync tail test touch true xargs
  copy "$here/entrypoint.sh" /usr/local/bin/docker-entrypoint.sh
  declares 'ENTRYPOINT ["docker-entrypoint.sh"]'
}

# postgresql PROGRAM...: the server, with its usual programs and these.
postgresql() {
  major=$(ls /usr/lib/postgresql | sort -n | tail -n 1) || missing postgresql
  local home=/usr/lib/postgresql/$major
  distribution postgres 999 /var/lib/postgresql /var/lib/postgresql/data /var/run/postgresql
  PATH=$home/bin:$PATH programs "$home/bin" postgres initdb psql pg_basebackup pg_ctl pg_isready "$@"
  for library in plpgsql dict_snowball libpqwalreceiver; do copy "$home/lib/$library.so"; done
  for file in "/usr/share/postgresql/$major"/{*.*,timezonesets,tsearch_data/*.stop,extension/plpgsql*}; do copy "$file"; done
  copy /usr/share/zoneinfo/UTC
  copy /usr/lib/locale/C.utf8 /usr/lib/locale/en_US.utf8
  programs /usr/bin locale
  path+=:$home/bin
  declares "ENV PG_MAJOR=$major PGDATA=/var/lib/postgresql/data LANG=en_US.utf8"
}

# extensions NAME...: PostgreSQL's extensions.
extensions() {
  local name file
  for name; do
    copy "/usr/lib/postgresql/$major/lib/$name.so"
    for file in "/usr/share/postgresql/$major/extension/$name"*; do copy "$file"; done
  done
}

# python PACKAGE...: Debian's Python, with these packages.
python() {
  local library file name
  PATH=/usr/bin programs /usr/bin python3
  library=/usr/lib/$(basename "$(realpath /usr/bin/python3)")
  for file in "$library"/*; do
    case ${file##*/} in config-* | test | sitecustomize.py) ;; *) copy "$file" ;; esac
  done
  for name; do
    for file in /usr/lib/python3/dist-packages/"$name"*; do copy "$file"; done
  done
  binaries+=($(find -L "$work/copied/usr/lib" -name '*.cpython-*.so'))
}

case $store in
  postgres)
    postgresql
    mkdir "$work/plain/docker-entrypoint-initdb.d"
    signal=SIGINT
    declares 'VOLUME /var/lib/postgresql/data' 'EXPOSE 5432' 'CMD ["postgres"]' ;;
  # As in Patroni's repository, one image serves for the database, etcd and HAProxy.
  patroni)
    postgresql pg_controldata pg_rewind pg_waldump
    programs /usr/bin patroni patronictl etcd haproxy
    python patroni cdiff click dateutil dns etcd prettytable psutil psycopg2 six urllib3 wcwidth yaml
    declares 'USER postgres' ;;
  repmgr)
    postgresql repmgr repmgrd
    extensions repmgr
    programs /usr/sbin pgpool
    declares 'USER postgres' ;;
  autofailover)
    postgresql pg_controldata pg_rewind
    extensions pgautofailover btree_gist pg_stat_statements
    programs /usr/bin pg_autoctl
    declares 'USER postgres' 'ENV PGDATA=/var/lib/postgresql/data/node' ;;
  pgbouncer)
    distribution pgbouncer 70 /etc/pgbouncer
    programs /usr/bin pgbouncer
    declares 'USER pgbouncer' 'WORKDIR /etc/pgbouncer' ;;
  # An application that keeps one connection to $DATABASE_URL, and exits when it loses it.
  app)
    distribution app 1000 /app
    PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH programs /usr/bin psql
    declares 'USER app' 'CMD ["app"]' ;;
  # Python with the stores' usual drivers, for the application of tests/pods.
  shop)
    distribution shop 1000 /shop
    python psycopg2 redis async_timeout packaging pymongo bson
    declares 'USER 1000' ;;
  mariadb)
    distribution mysql 999 /var/lib/mysql /run/mysqld
    programs /usr/sbin mariadbd
    programs /usr/bin mariadb-install-db my_print_defaults resolveip wsrep_sst_{common,rsync} rsync lsof ss ip ps awk \
      basename diff expr mktemp nproc readlink realpath sort tar tr uname wc
    for directory in /usr/share/{mysql,mariadb}; do [ ! -d "$directory" ] || copy "$directory"; done
    copy /usr/lib/galera/libgalera_smm.so
    binaries+=(/usr/lib/galera/libgalera_smm.so)
    declares 'ENV LANG=C.UTF-8' 'VOLUME /var/lib/mysql' 'EXPOSE 3306' 'CMD ["mariadbd"]' ;;
  # The name is the one under which .ci/install links conda-forge's build.
  mysql)
    distribution mysql 999 /var/lib/mysql
    home=$(dirname "$(realpath "$(type -P mysqld-8.4)")") || missing mysqld-8.4
    PATH=$home:$PATH programs /usr/bin mysqld
    copy "${home%/*}/lib/plugin/group_replication.so" /usr/lib/plugin/group_replication.so
    copy "${home%/*}/share/mysql/english" /usr/share/mysql/english
    binaries+=("${home%/*}/lib/plugin/group_replication.so")
    prefix=/usr
    declares 'USER mysql' 'VOLUME /var/lib/mysql' 'EXPOSE 3306' ;;
  mongos)
    distribution mongodb 999 /data/db
    PATH=$(dirname "$(realpath "$(type -P mongod)")"):$PATH programs /usr/bin mongos
    prefix=/usr
    declares 'USER mongodb' 'EXPOSE 27017' ;;
  mongo)
    distribution mongodb 999 /data/db /data/configdb
    programs /usr/bin mongod
    prefix=/usr
    declares 'ENV HOME=/data/db GLIBC_TUNABLES=glibc.pthread.rseq=0' 'VOLUME /data/db /data/configdb' 'EXPOSE 27017' \
      'CMD ["mongod"]' ;;
  redis | valkey)
    distribution "$store" 999 /data
    programs /usr/local/bin "$store"-{server,cli}
    for name in "$store-sentinel" redis-server; do copy "$(type -P "$store-server")" "/usr/local/bin/$name"; done
    copy "$(type -P "$store-cli")" /usr/local/bin/redis-cli
    declares 'VOLUME /data' 'WORKDIR /data' 'EXPOSE 6379' "CMD [\"$store-server\"]" ;;
  haproxy)
    distribution haproxy 99 /var/lib/haproxy
    programs /usr/local/sbin haproxy
    signal=SIGUSR1
    declares 'USER haproxy' 'WORKDIR /var/lib/haproxy' 'CMD ["haproxy", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]' ;;
  etcd)
    programs /usr/local/bin etcd etcdctl
    declares 'WORKDIR /var/lib/etcd' 'EXPOSE 2379 2380' 'CMD ["/usr/local/bin/etcd"]' ;;
  nats)
    programs '' nats-server
    path+=:/
    declares 'EXPOSE 4222 6222 8222' 'ENTRYPOINT ["/nats-server"]' ;;
  *) echo "there is no stand-in for '$store'" >&2; exit 64 ;;
esac

# ldd fails for scripts and static programs. Conda's programs look for their libraries in ../lib.
for library in $(ldd "${binaries[@]}" 2>/dev/null | sed -n 's|^[^/]*\(/.*\) (0x.*|\1|p' | sort -u); do
  case $library in
    */../*) copy "$library" "${prefix:-/usr/local}/lib/${library##*/}" ;;
    /lib*) copy "$library" "/usr$library" ;;
    *) copy "$library" ;;
  esac
done

append() { tar --append --file "$work/image.tar" --numeric-owner --owner "$1" --group "$1" --directory "$work/$2" "${@:3}"; }
append 0 plain $(ls "$work/plain")
append 0 copied --dereference $(ls "$work/copied")
for directory in "${owned[@]}"; do
  mkdir -p "$work/owned$directory"
  append "$uid" owned --no-recursion "${directory#/}"
done
imported=$(docker import --change "ENV PATH=$path" "${changes[@]}" "$work/image.tar")

# An import cannot set the stop signal.
container=$(docker create --stop-signal "${signal:-SIGTERM}" "$imported")
docker commit "$container" "$image" >/dev/null
docker rm --volumes "$container" >/dev/null
echo "$image"
