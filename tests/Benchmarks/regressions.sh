#!/usr/bin/env bash
# Runs `harness gate` with its default options, and prints one line for each gate:
#   tests/Benchmarks/regressions.sh [CASE...] [-- OPTION...]
# A case is a regression that regressions/store.py or cluster.c plants, `cpu` for 30 % more CPU time in the latter, or
# a store that is compared with itself; redis has replicas, and redis-one has none. Without cases it runs every
# regression once, and raft, redis, etcd and garnet five times each. That takes two to three hours, and needs
# Linux and a C compiler.
# BUSY=1 adds a competing load, which takes one CPU for 1 to 4 s and then pauses for 1 to 4 s.
# RECORD=tests/Unit/Judging/Data keeps the rounds of equal builds there, as noise for GateErrorRateTests.
# HARNESS names another command than ./harness.sh, and TESTBED_NODE_PROGRAM other nodes of Raft and ECC.
set -u -o pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
small=$root/tests/Benchmarks/regressions
flaws=(stall6 drip records log start replay flusher late stall8 stall2 leak errors wait child)
cluster_flaws=(degraded blocks election contention descriptors forgets threads refuses hiccups successor rejoin
  slower busier larger backlog welcome)
node=${TESTBED_NODE_PROGRAM:-$root/artifacts/node/testbed-node}
results=${TESTBED_RESULTS:-$root/artifacts/gates}
declare -A programs=(
  [small]=$small/store.py [raft]=$node [ecc]=$node
  [redis]=redis-server [redis-one]=redis-server [etcd]=etcd [garnet]=garnet-server [miniraft]=python3
)

cases=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  known=" ${flaws[*]} ${cluster_flaws[*]} cpu cluster ${!programs[*]} "
  [[ $known == *" $1 "* ]] || { echo "there is no case '$1'; choose from:$known" >&2; exit 64; }
  cases+=("$1")
  shift
done
[ ${#cases[@]} -gt 0 ] || cases=("${flaws[@]}" "${cluster_flaws[@]}" cpu {raft,redis,etcd,garnet}{,,,,})
scratch=$(mktemp -d)
trap 'rm -r "$scratch"; wait' EXIT
trap 'exit 130' INT TERM
for flaw in none "${flaws[@]}"; do
  printf '#!/bin/sh\nFLAW=%s exec %q "$@"\n' "$flaw" "$small/store.py" >"$scratch/$flaw"
  chmod +x "$scratch/$flaw"
done

# compile CASE: builds the replicated store with that regression, if it is one.
compile() {
  cc -O2 -pthread -DFLAW="\"$1\"" -o "$scratch/$1" "$small/cluster.c" || exit
  [ "$1" = cpu ] || return 0
  cc -O2 -shared -fPIC -pthread -o "$scratch/regress.so" "$root/tests/Benchmarks/regress.c" -ldl || exit
  printf '#!/bin/sh\nPLANT_BACKGROUND=30 LD_PRELOAD=%q exec %q "$@"\n' "$scratch"/{regress.so,cluster} >"$scratch/cpu"
}

# record CASE: copies the rounds of the newest gate to the next free name.
record() {
  local name=$RECORD/$1-$noise number=1 gates=("$results"/gate-*)
  while [ -e "$name-$number.csv" ]; do number=$((number + 1)); done
  cp "${gates[-1]}/rounds.csv" "$name-$number.csv"
}

noise=quiet
if [ -n "${BUSY-}" ]; then
  noise=busy
  while [ -d "$scratch" ]; do
    sleep $((1 + RANDOM % 4))
    timeout $((1 + RANDOM % 4)) sh -c 'while :; do :; done'
  done &
fi

right=0
for case in "${cases[@]}"; do
  system=$small/store.json baseline=$scratch/none candidate=$scratch/$case expected=1 size=()
  if [ -n "${programs[$case]-}" ]; then
    baseline=$(command -v "${programs[$case]}") || { echo "$case: there is no ${programs[$case]}"; continue; }
    candidate=$baseline expected=0
    [ "$case" = small ] || system=${case%-one}
    [ "$case" != miniraft ] || system=$root/examples/miniraft/miniraft.json
    [ "$case" != redis-one ] || size=(--nodes 1)
  elif [[ " ${flaws[*]} " != *" $case "* ]]; then
    compile cluster
    compile "$case"
    system=$small/cluster.json baseline=$scratch/cluster
    [ "$case" != cluster ] || expected=0
  fi

  begun=$SECONDS
  said=$("${HARNESS:-$root/harness.sh}" gate --system "$system" --baseline "$baseline" --candidate "$candidate" \
    --results "$results" --quiet "${size[@]}" "${@:2}")
  status=$?
  right=$((right + (status == expected)))
  # Failed and undecided gates are recorded too, or the recordings would understate the noise.
  if [ -n "${RECORD-}" ] && [ "$expected" = 0 ] && [[ $status == [013] ]]; then record "$case"; fi
  printf '%-9s  exit %d  %3d s  %s\n' "$case" "$status" "$((SECONDS - begun))" "${said%%$'\n'*}"
done
echo "$right of ${#cases[@]} gates gave the right answer"
[ "$right" = ${#cases[@]} ]
