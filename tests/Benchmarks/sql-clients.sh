#!/usr/bin/env bash
# Compares the harness's peak throughput with that of sysbench and pgbench, on one server at level os. Both sides use
# 16 connections, the same prepared statements, and 1,000 uniformly chosen keys with values of 1 KiB. It needs jq.
#
#   [HARNESS=PROGRAM] [PORT=24306] sql-clients.sh [SECONDS]
set -euo pipefail
harness=$(realpath "$(command -v "${HARNESS:-$(dirname "$0")/../../harness.sh}")")
seconds=${1:-5} port=${PORT:-24306}
work=$(mktemp -d)
chmod 755 "$work"
cd "$work"
# A run logs in by itself to the cluster of the default state file.
export XDG_STATE_HOME=$work
trap '"$harness" cluster down >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

cat >kv.lua <<'LUA'
function thread_init()
  connection = sysbench.sql.driver():connect()
  local is_put = os.getenv("OPERATION") == "put"
  local read_only = "CONCAT(@@read_only) NOT IN ('0', 'OFF')"
  statement = connection:prepare(is_put
    and "INSERT INTO testbed_kv VALUES (IF(~0 + (" .. read_only .. "), ?, NULL), ?) ON DUPLICATE KEY UPDATE v = VALUES(v)"
    or "SELECT v FROM testbed_kv WHERE k = ?")
  key = statement:bind_create(sysbench.sql.type.CHAR, 8)
  value = is_put and statement:bind_create(sysbench.sql.type.CHAR, 1024)
  if value then statement:bind_param(key, value) else statement:bind_param(key) end
end

function event()
  key:set(tostring(sysbench.rand.uniform(1, 1000)))
  -- InnoDB skips an update that changes nothing.
  if value then value:set(string.rep(tostring(sysbench.rand.uniform(10000000, 99999999)), 128)) end
  statement:execute()
end
LUA
key='\set k random(1, 1000)'
printf '%s\n' "$key" 'INSERT INTO testbed_kv VALUES (:k, :v) ON CONFLICT (k) DO UPDATE SET v = excluded.v' >put.sql
printf '%s\n' "$key" 'SELECT v FROM testbed_kv WHERE k = :k' >get.sql

tool_of_mariadb() {
  OPERATION=$1 sysbench ./kv.lua --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port="$port" --mysql-user=root \
    --mysql-password="$(cat mariadb/login/generated_password)" \
    --mysql-db=test --threads=16 --time="$seconds" run | awk -F'[( ]+' '/ queries:/ { print $4 }'
}

tool_of_postgres() {
  PGPASSWORD=$(cat postgres/login/generated_password) \
    pgbench -h 127.0.0.1 -p "$port" -U postgres -n -M prepared -c 16 -j 2 -T "$seconds" -D v="$(printf '%01024d' 0)" \
    -f "$1.sql" postgres | awk '/^tps/ { print $3 }'
}

echo 'store     operation  harness/s  own tool/s  ratio'
for store in mariadb postgres; do
  "$harness" cluster up --data "$store" --system "$store" --nodes 1 --durability os --base-port "$port" >/dev/null
  # The harness creates the table, and the tool's puts create the rows for its gets.
  for operation in put get; do
    reads=0
    [ "$operation" = put ] || reads=1
    "$harness" run --system "$store" --cluster attach --nodes "127.0.0.1:$port" --workload a --records 1000 \
      -p readproportion=$reads -p updateproportion=$((1 - reads)) -p requestdistribution=uniform \
      --rate max --clients 16 --warmup 4s --duration "${seconds}s" --no-report --quiet --results runs >/dev/null
    ours=$(jq '([.operations[] | select(.phase == "measured").ok] | add) * 1e9 / .measured_ns' runs/latest/summary.json)
    theirs=$("tool_of_$store" "$operation")
    echo "$store $operation $ours $theirs" | awk '{ printf "%-9s %-10s %9.0f %11.0f %6.2f\n", $1, $2, $3, $4, $3 / $4 }'
  done
  "$harness" cluster down >/dev/null
done
