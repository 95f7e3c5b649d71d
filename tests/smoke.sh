#!/usr/bin/env bash
# Tries the README's commands with a harness of any platform, in the working directory.
#
#   smoke.sh NODE_DIRECTORY HARNESS...
#
# NODE_DIRECTORY has the node program. The loads are light: this shows that the commands work, and measures nothing.
set -u -o pipefail
nodes=$1
shift
harness=("$@")
light=(--rate 200 --records 200 --max-lag 5s)
failures=0

# expect CODES ARGUMENT...: the harness ends with one of these exit codes.
expect() {
  local codes=$1 began=$SECONDS
  shift
  "${harness[@]}" "$@" --results runs </dev/null 2>&1 | cat
  local code=$?
  if [[ " $codes " = *" $code "* ]]; then
    echo "smoke: $1 ended with $code after $((SECONDS - began)) s"
  else
    echo "smoke: FAILED with $code: harness $*"
    failures=$((failures + 1))
  fi
}

expect 0 run --strategy ecc --workload b --kill 2 "${light[@]}"
expect 0 compare --strategies raft,ecc --kill 2 --budget 1m "${light[@]}"
# On a shared machine, a gate of equal builds may stay undecided.
expect '0 3' gate --strategy raft --nodes 1 --baseline "$nodes" --candidate "$nodes" --budget 3m "${light[@]}"
expect 0 hunt --strategy raft --nodes 3 --budget 2m
exit $((failures > 0))
