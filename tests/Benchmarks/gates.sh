#!/usr/bin/env bash
# Shows how often `harness gate` is right, on Linux:
#   tests/Benchmarks/gates.sh NODE-PROGRAM [N]
# makes N gates (20) of the program against itself, which should be silent, and N against the same program slowed by
# 30 %, which should be caught. Strategies take turns. It takes an hour; HARNESS names another command than ./harness.sh.
set -u -o pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
[ -x "${1-}" ] || { echo "usage: tests/Benchmarks/gates.sh NODE-PROGRAM [N]" >&2; exit 64; }
program=$1 count=${2:-20} harness=${HARNESS:-$root/harness.sh}
kept=${TESTBED_RESULTS:-$root/artifacts/gates}
strategies=(raft ecc)
trap 'exit 130' INT

# gate KIND STRATEGY OPTION...: prints a row, and ends with the gate's exit code.
gate() {
  local kind=$1 strategy=$2 begun=$SECONDS said status
  shift 2
  said=$("$harness" gate --baseline "$program" --candidate "$program" --strategy "$strategy" --results "$kept" \
    --quiet "$@" 2>&1)
  status=$?
  printf '%-6s  %-4s  exit %d  %3d s  %s\n' "$kind" "$strategy" "$status" "$((SECONDS - begun))" "${said%%$'\n'*}"
  return "$status"
}

silent=0 caught=0
for ((turn = 0; turn < count; turn++)); do
  strategy=${strategies[turn % 2]}
  gate itself "$strategy" && silent=$((silent + 1))
  gate slowed "$strategy" --test-slow 30
  [ $? -ne 1 ] || caught=$((caught + 1))
done
echo "against itself: $silent of $count silent; slowed by 30 %: $caught of $count caught; $((SECONDS / 60)) minutes"
