#!/usr/bin/env bash
# Starts a Redis primary and its replica behind HAProxy, and the shop in app.py. Then it measures a planned switchover.
# It needs redis-server, haproxy, and redis-py for $PYTHON. Its arguments go to the harness.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
read -r SHOP_PORT STORE_PORT primary replica <<<"${PORTS:-7100 7101 7102 7103}"
export SHOP_PORT STORE_PORT
work=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -rf "$work"' EXIT

await_replica() {
  for _ in {1..300}; do
    [[ $(redis-cli -p "$1" info replication 2>&1) != *state=online* ]] || return 0
    sleep 0.1
  done
  echo "no Redis with a replica answers at port $1" >&2
  exit 1
}

redis=(redis-server --bind 127.0.0.1 --dir "$work" --save '' --repl-diskless-sync-delay 0)
"${redis[@]}" --port "$primary" >"$work/primary.log" &
"${redis[@]}" --port "$replica" --replicaof 127.0.0.1 "$primary" >"$work/replica.log" &
await_replica "$primary"

# New connections go to the primary. As by default, HAProxy leaves open ones alone.
cat >"$work/haproxy.cfg" <<END
listen redis
  bind 127.0.0.1:$STORE_PORT
  timeout connect 5s
  timeout client 30m
  timeout server 30m
  timeout check 5s
  option tcp-check
  tcp-check send info\ replication\r\nquit\r\n
  tcp-check expect string role:master
  default-server check inter 200ms fall 1 rise 1
  server one 127.0.0.1:$primary
  server two 127.0.0.1:$replica
END
PATH=$PATH:/usr/sbin haproxy -db -f "$work/haproxy.cfg" 2>"$work/haproxy.log" &
sleep 0.5
await_replica "$STORE_PORT"
"${PYTHON:-python3}" -c 'import redis'
"${PYTHON:-python3}" "$here/app.py" 2>"$work/app.log" &

${HARNESS:-harness} run --nodes "redis://127.0.0.1:$STORE_PORT" --trigger "redis-cli -p $primary failover" \
  --app "$here/orders.http" --failover-wait 10s "$@"
