#!/usr/bin/env bash
# Measures data sets on one server. It needs python3, and GNU time for "runs".
#
#   [HARNESS=PROGRAM] [PORT=24307] [RECORDS=1000000] data-sets.sh load redis|postgres|mariadb|mongodb
#   [HARNESS=PROGRAM] [PORT=24307] data-sets.sh runs VALUE_BYTES RECORDS...
#
# "load" times the whole command "harness load", and then the store's own bulk tool, each on a new server. The tool reads
# a prepared file with equally long keys in random order and random values of 1 KiB. MongoDB's tool is PyMongo.
# "runs" times 10 s of workload b, with default options, on data sets in Redis.
set -euo pipefail
harness=$(realpath "$(command -v "${HARNESS:-$(dirname "$0")/../../harness.sh}")")
port=${PORT:-24307} records=${RECORDS:-1000000}
work=$(mktemp -d)
chmod 755 "$work"
cd "$work"
# A run logs in by itself to the cluster of the default state file.
export XDG_STATE_HOME=$work
trap 'down || true; rm -rf "$work"' EXIT

up() { "$harness" cluster up --data data --system "$store" --nodes 1 --durability "$1" --base-port "$port" >/dev/null; }
down() { "$harness" cluster down >/dev/null 2>&1 && rm -rf data; }
seconds() {
  local start=$EPOCHREALTIME
  "$@" >&2 || exit
  awk "BEGIN { print $EPOCHREALTIME - $start }"
}

prepare() {
  python3 - "$store" "$records" >input <<'PY'
import random, struct, sys
store, count, write = sys.argv[1], int(sys.argv[2]), sys.stdout.buffer.write
# The values avoid the bytes that SQL would have to escape.
noise = random.randbytes(1 << 26).translate(bytes.maketrans(b"\0\r\n\x1a'\\", b"abcdef"))
if store == "postgres":
    write(b"PGCOPY\n\xff\r\n\0" + bytes(8))
for i in range(count):
    at = i * 1024 % len(noise)
    key, value = b"0123456789:user%019d" % random.getrandbits(63), noise[at:at + 1024]
    if store == "redis":
        write(b"*3\r\n$3\r\nSET\r\n$34\r\n%b\r\n$1024\r\n%b\r\n" % (key, value))
    elif store == "postgres":
        write(struct.pack(">hi34si", 2, 34, key, 1024) + value)
    elif store == "mariadb":
        write((b"," if i % 1000 else b";\nINSERT INTO testbed_kv VALUES ") + b"('%b','%b')" % (key, value))
    else:
        write(key + value)
if store == "postgres":
    write(b"\xff\xff")
PY
  sync input
}

password() { cat data/login/generated_password; }
tool_of_redis() { REDISCLI_AUTH=$(password) redis-cli -h 127.0.0.1 -p "$port" --pipe <input; }
tool_of_postgres() { PGPASSWORD=$(password) psql -h 127.0.0.1 -p "$port" -U postgres -c 'COPY testbed_kv FROM STDIN (FORMAT binary)' <input; }
tool_of_mariadb() { MYSQL_PWD=$(password) mariadb -h 127.0.0.1 -P "$port" -u root --binary-mode --default-character-set=binary test <input; }
tool_of_mongodb() {
  "${PYTHON:-python3}" - "$port" <<'PY'
import pymongo, sys
table = pymongo.MongoClient("127.0.0.1", int(sys.argv[1]), directConnection=True, w="majority").test.testbed_kv
with open("input", "rb") as file:
    while data := file.read(1058 * 1000):
        table.insert_many([{"_id": data[i:i + 34].decode(), "v": data[i + 34:i + 1058]} for i in range(0, len(data), 1058)],
                          ordered=False)
PY
}

store=redis
[ "$1" = runs ] || store=$2
at=(--system "$store" --cluster attach --nodes "127.0.0.1:$port")
if [ "$1" = load ]; then
  level=os
  [ "$store" != mongodb ] || level=fsync
  up $level
  ours=$(seconds "$harness" load "${at[@]}" --data-set ours --records "$records" --quiet)
  down
  prepare
  up $level
  "$harness" load "${at[@]}" --data-set creates-the-table --records 1 --quiet >/dev/null
  theirs=$(seconds "tool_of_$store")
  echo "$store $records $ours $theirs" |
    awk '{ printf "%s, %d records: harness %.1f s, own tool %.1f s, ratio of rates %.2f\n", $1, $2, $3, $4, $4 / $3 }'
else
  up memory
  for records in "${@:3}"; do
    "$harness" load "${at[@]}" --data-set "$records" --records "$records" --value-size "$2" --quiet
    command time -f "$records records of $2 bytes: %e s, %M KiB" \
      "$harness" run "${at[@]}" --data-set "$records" --workload b --duration 10s --quiet --results runs
  done
fi
