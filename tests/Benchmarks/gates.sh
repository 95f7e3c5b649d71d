#!/usr/bin/env bash
# Shows how often `harness gate --allow runs=2% --budget 3m --soak 0s` is right, on Linux with a C compiler:
#   tests/Benchmarks/gates.sh STORE PROGRAM N CASE... [-- OPTION...]
#   tests/Benchmarks/gates.sh raft artifacts/node/testbed-node 10 equal noisy inline=5 background=5 delay=4
#   tests/Benchmarks/gates.sh redis /usr/bin/redis-server 10 equal background=5 -- --nodes 1
# It makes N gates of each case. `equal` holds the program against itself, and `noisy` does so beside a busy loop that
# comes and goes. regress.c plants the others. HARNESS names another command than ./harness.sh, BUDGET another budget.
set -u -o pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
[ $# -ge 4 ] && [ -x "$2" ] || { echo "usage: $0 STORE PROGRAM N CASE... [-- OPTION...]" >&2; exit 64; }
store=$1 program=$(realpath -s "$2") count=$3
shift 3
cases=()
while [ $# -gt 0 ] && [ "$1" != -- ]; do
  [[ $1 =~ ^(equal|noisy|(inline|background|delay)=[0-9.]+)$ ]] || { echo "there is no case '$1'" >&2; exit 64; }
  cases+=("$1")
  shift
done
options=("${@:2}")
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT
trap 'exit 130' INT TERM
cc -O2 -shared -fPIC -pthread -o "$scratch/regress.so" "$root/tests/Benchmarks/regress.c" -ldl || exit

# side NAME [VARIABLE=VALUE]: writes a program that runs the store with that regression.
side() {
  printf '#!/bin/sh\n%s LD_PRELOAD=%q exec %q "$@"\n' "${2-}" "$scratch/regress.so" "$program" >"$scratch/$1"
  chmod +x "$scratch/$1"
}

# Takes one CPU for 1 to 4 s, and leaves it for as long, until the file `noisy` is gone.
come_and_go() {
  while [ -e "$scratch/noisy" ]; do
    timeout $((1 + RANDOM % 4)) sh -c 'while :; do :; done'
    sleep $((1 + RANDOM % 4))
  done
}

side old
for case in "${cases[@]}"; do
  side new "$([[ $case == *=* ]] && echo "PLANT_${case^^}")"
  if [ "$case" = noisy ]; then
    touch "$scratch/noisy"
    come_and_go &
  fi

  ends=()
  for ((turn = 0; turn < count; turn++)); do
    begun=$SECONDS
    said=$("${HARNESS:-$root/harness.sh}" gate --system "$store" --baseline "$scratch/old" --candidate "$scratch/new" \
      --allow runs=2% --budget "${BUDGET:-3m}" --results "${TESTBED_RESULTS:-$root/artifacts/gates}" --quiet \
      --soak 0s "${options[@]}" 2>&1)
    status=$?
    ends[status]=$((${ends[status]-0} + 1))
    printf '%s  %-12s  exit %d  %3d s  %s\n' "$store" "$case" "$status" "$((SECONDS - begun))" "${said%%$'\n'*}"
  done

  rm -f "$scratch/noisy"
  wait
  echo "$store, $case: of $count gates ${ends[1]-0} found a regression, ${ends[0]-0} passed, ${ends[3]-0} undecided"
done
