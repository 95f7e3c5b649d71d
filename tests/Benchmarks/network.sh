#!/usr/bin/env bash
# Runs the README's command for one's own database against servers with TLS and a password, across a relay that adds a
# round trip. Then compares 64 clients with pgbench's. It needs jq, openssl, the servers, and a Release build.
#
#   [HARNESS=PROGRAM] [PORT=24400] [STORES='postgres mariadb mongodb redis'] [TRIPS='2 30 80 200'] network.sh
#
# An empty TRIPS leaves only the comparison with pgbench, which is made if STORES contains postgres.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
harness=$(realpath "$(command -v "${HARNESS:-$here/../../harness.sh}")")
port=${PORT:-24400} password=only-for-this-benchmark
PATH=$PATH:/usr/sbin:$(printf '%s:' /usr/lib/postgresql/*/bin)
work=$(mktemp -d)
cd "$work"
server='' relay=''
trap 'kill $server $relay 2>/dev/null || true; wait; rm -rf "$work"' EXIT

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=benchmark \
  -addext subjectAltName=IP:127.0.0.1 -keyout key -out crt 2>/dev/null
cat crt key >pem
echo "$password" >password

# PostgreSQL and MariaDB refuse to run as root.
user=()
if [ "$(id -u)" = 0 ]; then
  chown -R nobody .
  user=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi

serve() {
  "${user[@]}" "$@" >server.log 2>&1 &
  server=$!
}

# Each of these starts a server with its default limit of connections, and sets its URL, without the address.
start_postgres() {
  "${user[@]}" initdb -N -U bench -A scram-sha-256 --pwfile password -D pg >/dev/null
  serve postgres -D pg -h 127.0.0.1 -p "$port" -k '' -c ssl=on -c ssl_cert_file="$work/crt" -c ssl_key_file="$work/key"
  url="postgres://bench:$password@ADDRESS/postgres?sslmode=verify-full&sslrootcert=$work/crt"
}

start_mariadb() {
  "${user[@]}" mariadb-install-db --no-defaults --datadir="$work/my" >/dev/null
  echo "GRANT ALL ON test.* TO bench@'127.0.0.1' IDENTIFIED BY '$password';" >init.sql
  serve mariadbd --no-defaults --datadir="$work/my" --socket="$work/my.sock" --bind-address=127.0.0.1 --port="$port" \
    --skip-name-resolve --init-file="$work/init.sql" --ssl-cert="$work/crt" --ssl-key="$work/key"
  url="mysql://bench:$password@ADDRESS/test?ssl-mode=VERIFY_IDENTITY&ssl-ca=$work/crt"
}

# Without a shell for MongoDB there is no way to create a user here, so this server has no password.
start_mongodb() {
  "${user[@]}" mkdir mongo
  serve mongod --dbpath mongo --bind_ip 127.0.0.1 --port "$port" --nounixsocket --tlsMode requireTLS \
    --tlsCertificateKeyFile pem --tlsCAFile crt --tlsAllowConnectionsWithoutCertificates
  url="mongodb://ADDRESS/test?tls=true&tlsCAFile=$work/crt"
}

start_redis() {
  serve redis-server --bind 127.0.0.1 --port 0 --tls-port "$port" --tls-cert-file crt --tls-key-file key \
    --tls-auth-clients no --requirepass "$password" --save ''
  url="rediss://:$password@ADDRESS?ssl_ca_certs=$work/crt"
}

# across MILLISECONDS: starts a relay, and sets its address.
across() {
  [ -z "$relay" ] || kill "$relay"
  exec 3< <(exec "$here/bin/Release/net11.0/Testbed.Benchmarks" relay "127.0.0.1:$port" "$1")
  relay=$!
  read -r address <&3
}

run() { "$harness" run --nodes "${url/ADDRESS/$address}" --clean-up --results runs "$@" >run.log 2>&1 || true; }
summary() { jq -r "[.operations[] | select(.phase == \"measured\")] as \$measured | $1" runs/latest/summary.json; }
goodput='([$measured[].ok] | add) * 1e9 / .measured_ns | round'

echo 'store     round trip  verdict  goodput/s  failed  outages  connections  seconds'
comparison=''
for store in ${STORES:-postgres mariadb mongodb redis}; do
  "start_$store"
  until (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do kill -0 "$server"; sleep 0.2; done
  for trip in ${TRIPS-2 30 80 200}; do
    across "$trip"
    began=$SECONDS
    run
    # shellcheck disable=SC2046 # the summary's fields are separate arguments
    printf '%-9s %7s ms  %-7s %10s %7s %8s %12s %8s\n' "$store" "$trip" $(summary "[.verdict, ($goodput),
      ([\$measured[] | .failed + .unknown] | add), (.outages | length), .client_counters.peak_connections // 2] | @tsv") \
      $((SECONDS - began))
  done

  if [ "$store" = postgres ]; then
    across 30
    run --workload c --rate max --clients 64 --records 1000 --duration 10s
    client=${url/ADDRESS/$address}
    psql -qX "$client" -c "INSERT INTO testbed_kv SELECT k::text::bytea, repeat('v', 1024)::bytea FROM generate_series(1, 1000) k"
    printf '%s\n' '\set k random(1, 1000)' 'SELECT v FROM testbed_kv WHERE k = :k' >get.sql
    theirs=$(pgbench -n -M prepared -c 64 -j 16 -T 10 -f get.sql "$client" | awk '/^tps/ { print $3 }')
    comparison=$(summary "$goodput" | awk -v theirs="$theirs" \
      '{ printf "64 clients at 30 ms: %d reads/s, pgbench %d, ratio %.2f", $1, theirs, $1 / theirs }')
  fi

  kill "$server"
  wait "$server" || true
done
echo "$comparison"
