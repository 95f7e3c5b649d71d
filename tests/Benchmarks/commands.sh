#!/usr/bin/env bash
# Times the commands on a small input and on one a hundred times larger. It prints seconds, CPU seconds and peak memory,
# including those of any nodes. It needs GNU time and Redis.
#
#   HARNESS=PROGRAM TESTBED_NODE_PROGRAM=PROGRAM [PORT=24317] commands.sh
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
harness=$(realpath "$(command -v "${HARNESS:?name the harness to time}")")
node=$(realpath "${TESTBED_NODE_PROGRAM:?name the node program}")
port=${PORT:-24317}
work=$(mktemp -d)
chmod 755 "$work"
cd "$work"
export XDG_STATE_HOME=$work TESTBED_RESULTS=runs TESTBED_NODE_PROGRAM=$node
trap '"$harness" cluster down >/dev/null 2>&1 || true; rm -rf "$work"' EXIT

# [also=EXIT-CODE] measure NAME COMMAND...
measure() {
  local status=0
  command time -q -o "$work/time" -f '%e %U %S %M' "${@:2}" >"$work/log" 2>&1 || status=$?
  [[ $status = 0 || $status = "${also-}" ]] || { tail "$work/log" >&2; exit 1; }
  awk -v name="$1" '{ printf "%s\t%.1f\t%.1f\t%.0f\n", name, $1, $2 + $3, $4 / 1000 }' "$work/time" >>"$work/$scale.tsv"
}

# copy_run DIRECTORY COUNT: the copies differ only in their ids.
copy_run() {
  local number id
  id=$(basename "$(realpath "$work/1/runs/latest")")
  mkdir "$1"
  for number in $(seq "$2"); do
    cp -al "$work/1/runs/$id" "$1/$id-$1$number"
    sed -i "s/$id/$id-$1$number/" "$1/$id-$1$number"/{manifest,summary}.json
  done
}

measure_files() {
  measure "run, 10,000 operations" "$harness" run --records $((1000 * scale)) --rate max --warmup 0s --max-lag 5s \
    --duration 10m -p operationcount=$((10000 * scale))
  measure "the library, the same run" "$here/bin/Release/net11.0/Testbed.Benchmarks" library "$scale"
  measure "check of that run" "$harness" check latest
  measure "report of that run" "$harness" report latest
  measure "report --json" "$harness" report latest --json
  measure "trend add" "$harness" trend add --file trend.csv
  copy_run old $((5 * scale))
  copy_run new $((5 * scale))
  measure "list, 5 runs" "$harness" list --results old
  measure "compare, 10 runs" "$harness" compare old new
  { head -n 1 trend.csv; tail -n 1 trend.csv | awk -v rows=$((10 * scale)) '{ while (rows--) print }'; } >long.csv
  measure "trend check, 10 rows" "$harness" trend check --file long.csv
  measure "chaos plan, 2 minutes" "$harness" run --dry-run --chaos brutal --rate 10 --seed 1 --duration $((2 * scale))m
  measure "workload dump, 10,000" "$harness" workload dump --count $((10000 * scale))
  measure "simulate, 1 seed" "$harness" simulate --system raft --seeds "1..$scale"
}

measure_stores() {
  local text
  "$harness" cluster up --system raft --nodes 3 --base-port "$port" >/dev/null
  head -c $((100000 * scale)) /dev/urandom >value
  measure "set, 100 kB" "$harness" set zebra --file value
  measure "get, 100 kB" "$harness" get zebra
  measure "delete, 100 kB" "$harness" delete zebra
  text=$(printf "%0$((1000 * scale))d" 0)
  "$harness" set zebra "$text" >/dev/null
  measure "cas, 1 kB" "$harness" cas zebra "$text" "$text"
  "$harness" load --system raft --cluster attach --nodes "127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))" \
    --data-set users --records $((100 * scale)) >/dev/null
  measure "scan, 100 records" "$harness" scan --limit $((100 * scale))
  "$harness" cluster down >/dev/null
  "$harness" cluster up --system redis --nodes 1 --base-port "$port" >/dev/null
  measure "load, 2,000 records" "$harness" load --system redis --cluster attach --nodes "127.0.0.1:$port" \
    --data-set users --records $((2000 * scale))
  "$harness" cluster down >/dev/null
}

# A budget or a duration sets the least time that these commands take. The rest depends on the number of records.
measure_searches() {
  local -x TESTBED_RESULTS=searches
  local store=(--system raft --nodes 3 --records $((200 * scale)) --max-lag 5s)
  local short=(--warmup 0s --duration 1s)
  measure "failover, 200 records" "$harness" failover "${store[@]}" --failovers 1 --warmup 0s
  also=1 measure "run that misses a limit" "$harness" run "${store[@]}" --warmup 0s --duration 3s --kill 1 --limit "read-p99 < 1us"
  measure "shrink of that run" "$harness" shrink latest --tries 1
  also=4 measure "hunt for 10 s" "$harness" hunt "${store[@]:0:6}" --budget 10s
  also=3 measure "find-rate, runs of 1 s" "$harness" find-rate "${store[@]}" "${short[@]}" --limit "read-p99 < 50ms"
  also=3 measure "gate for 20 s" "$harness" gate "${store[@]}" --baseline "$node" --candidate "$node" --budget 20s --soak 0s
}

measure_without_input() {
  measure systems "$harness" systems
  measure doctor "$harness" doctor
  measure "doctor --system raft" "$harness" doctor --system raft
  measure "image --file" "$harness" image --file image.tar
}

for scale in 1 100; do
  mkdir "$work/$scale"
  cd "$work/$scale"
  measure_files
  measure_stores
  measure_searches
  [ "$scale" = 100 ] || measure_without_input
done
{
  printf '%s\t' "command, small input" s "CPU s" MB "100 times: s" "CPU s"
  echo MB
  paste "$work/1.tsv" <(cut -f 2- "$work/100.tsv")
} | awk -F '\t' '{ printf "%-26s %5s %6s %5s %13s %6s %5s\n", $1, $2, $3, $4, $5, $6, $7 }'
