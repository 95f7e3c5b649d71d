#!/usr/bin/env bash
# Compares the harness's peak throughput with that of MongoDB's Node.js driver, on a standalone server. Both sides use
# 16 connections, w: 1 without the journal, and 1,000 uniformly chosen keys with values of 1 KiB. It needs jq and npm.
#
#   [HARNESS=PROGRAM] [PORT=24017] mongodb-client.sh [SECONDS]
set -euo pipefail
harness=$(realpath "$(command -v "${HARNESS:-$(dirname "$0")/../../harness.sh}")")
seconds=${1:-5} port=${PORT:-24017}
work=$(mktemp -d)
cd "$work"
mkdir data
mongod --bind_ip 127.0.0.1 --port "$port" --nounixsocket --dbpath data --wiredTigerCacheSizeGB 0.5 >log &
trap 'kill -9 $!; wait 2>/dev/null; rm -rf "$work"' EXIT
npm install --silent --prefix . mongodb@6

cat >driver.mjs <<'JS'
import { MongoClient } from "mongodb";
const [port, operation, seconds] = process.argv.slice(2);
const client = await MongoClient.connect(`mongodb://127.0.0.1:${port}/?w=1&journal=false`);
const records = client.db("test").collection("driver");
const from = Date.now() + 4000;
let sent = 0;
let measured = 0;
await Promise.all(Array.from({ length: 16 }, async () => {
  while (Date.now() < from + 1000 * seconds) {
    const key = { _id: `user${Math.floor(1000 * Math.random())}` };
    if (operation === "get") await records.findOne(key);
    else await records.replaceOne(key, { v: Buffer.alloc(1024, `${sent++}`) }, { upsert: true });
    if (Date.now() >= from) measured++;
  }
}));
console.log(measured / seconds);
await client.close();
JS

echo 'operation  harness/s  driver/s  ratio'
for operation in put get; do
  reads=0
  [ "$operation" = put ] || reads=1
  theirs=$(node driver.mjs "$port" "$operation" "$seconds")
  "$harness" run --nodes "mongodb://127.0.0.1:$port/?w=1&journal=false" --workload a --records 1000 \
    -p readproportion=$reads -p updateproportion=$((1 - reads)) -p requestdistribution=uniform \
    --rate max --clients 16 --warmup 4s --duration "${seconds}s" --no-report --quiet --results runs >/dev/null
  ours=$(jq '([.operations[] | select(.phase == "measured").ok] | add) * 1e9 / .measured_ns' runs/latest/summary.json)
  echo "$operation $ours $theirs" | awk '{ printf "%-10s %9.0f %9.0f %6.2f\n", $1, $2, $3, $2 / $3 }'
done
