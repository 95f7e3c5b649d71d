#!/bin/sh
# reproduce.sh btrfs|ext4|xfs: DuckDB with its default settings, without the harness. A copy of a mounted image holds
# what a power failure would leave. Needs root for the loop mount, and @duckdb/node-api on NODE_PATH.
set -eu
work=$(mktemp -d)
trap 'cd /; umount -q "$work/disk" || true; rm -r "$work"' EXIT
cd "$work"
mkdir disk
truncate -s 320M image
"mkfs.${1:-btrfs}" -q image >/dev/null

# Runs each argument as a transaction, and exits without closing the database.
sql() {
  node -e '(async () => {
    const instance = await require("@duckdb/node-api").DuckDBInstance.create("disk/kv.duckdb");
    const db = await instance.connect();
    for (const text of process.argv.slice(1)) console.log(text, (await db.runAndReadAll(text)).getRows());
    process.reallyExit(0);
  })().catch(error => { console.log(error.message); process.exit(1); })' "$@"
}

mount -o loop image disk
bulk='update t set n = n + 1'
sql 'create table t as select range as n from range(3000000)' "$bulk" "$bulk" "$bulk"
cp image copy
umount disk
mount -o loop copy disk
ls disk
sql 'select count(*) from t'
