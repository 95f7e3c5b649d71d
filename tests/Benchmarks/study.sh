#!/usr/bin/env bash
# Makes the data, pictures and tables of docs/STUDY.md anew, in about 50 minutes. It needs Linux, Docker, jq, gcc or
# clang, 12 GiB of memory, and a machine that does nothing else.
#
# The runs stay in artifacts/study. After an interruption the same command goes on. Remove that directory to measure
# another build, or the directory of one cell to measure that cell again.
#
# A cell is measured once more if it was VOID or most of its runs were disturbed. No such repeat begins after
# STUDY_MINUTES (75).
set -u -o pipefail
cd "$(dirname "$0")/../.." || exit 1
trap 'exit 130' INT TERM
runs=artifacts/study
repeats_until=$((${STUDY_MINUTES:-75} * 60))
void=4 # the harness's exit code

fail() {
  echo "study: $*" >&2
  exit 1
}

declare -A side=(
  [raft]='raft'
  [raft-lease]='raft reads=lease'
  [raft-3]='raft nodes=3'
  [raft-grpc]='raft transport=grpc'
  [ecc]='ecc'
  [ecc-3]='ecc code=3,2'
  [ecc-copies]='ecc code=5,1'
  [ecc-grpc]='ecc transport=grpc'
)

is_disturbed() {
  jq -es '2 * (map(select(.disturbance.spans | length > 0)) | length) > length' "$1"/2*/summary.json >/dev/null
}

needs_measuring() {
  [ -d "$1" ] || return 0
  [ "$pass" = second ] && [ "$SECONDS" -lt "$repeats_until" ] && is_disturbed "$1"
}

# cell QUESTION-WORKLOAD[-SETTING] SIDE,SIDE[,...] OPTION...: makes one comparison. A side may have options of its own.
cell() {
  local name=$1 attempt=$runs-attempt begun=$SECONDS sides each label options code
  needs_measuring "$runs/$name" || return 0
  IFS=, read -ra sides <<<"$2"
  shift 2
  for each in "${sides[@]}"; do
    read -r label options <<<"$each"
    set -- "$@" --side "${side[$label]} $options label=$label as=$label"
  done

  rm -rf "$attempt"
  mkdir -p "$attempt" "$runs"

  ./harness.sh compare --workload "$(cut -d- -f2 <<<"$name")" --seed 1 --no-report \
    --results "$attempt" "$@" >"$attempt/log" 2>&1
  code=$?
  echo "$(date +%T)  $name: $((SECONDS - begun)) s, exit code $code"
  if [ "$code" = 0 ]; then
    rm -rf "${runs:?}/$name"
    mv "$attempt" "$runs/$name"
  elif [ "$code" != "$void" ] || [[ $pass = second && ! -d $runs/$name ]]; then
    fail "the cell $name failed; see $attempt/log"
  fi
}

[ $# = 0 ] || fail "this script takes no arguments"
docker version >/dev/null 2>&1 || fail "memory is measured in containers; start a Docker engine"
command -v jq >/dev/null || fail "install jq"
command -v gcc clang >/dev/null || fail "the nodes are compiled with Native AOT; install gcc or clang"

# The CSV files do not hold these settings: docs/STUDY.md, the README and the labels of tables and charts repeat them.
# The records and rates of large values leave two CPUs about half idle.
small=(--records 500)
of16KiB=(--value-size 16KiB --records 250 --rate 1000)
of64KiB=(--value-size 64KiB --records 100 --rate 400)
of256KiB=(--value-size 256KiB --records 64 --rate 150)

# Cold ECC nodes answer late, so some records are loaded narrow. The warm-up outlasts their widening.
# A soak round would take a third of a short cell.
warm=(--warmup 800ms --soak 0s)
sliced=("${warm[@]}" --budget 58s)
whole=(--warmup 1500ms --duration 1500ms --repeat 4)
limited=(--rate max --fault 'slow-link:all@0s node-rate 12500KB' --records 250 "${whole[@]}")
memory=(--cluster docker --records 50000 --warmup 0s --duration 4s --repeat 3)
kills=("${small[@]}" "${sliced[@]}" --kill-at 200ms --no-restart --duration 2s)
rebuild=(--kill 2 --kill-at 2s --restart-at 4s --warmup 1s --max-lag 200ms)

# A sliced cell has two sides: more idle clusters would disturb the one whose turn it is.
for pass in first second; do
  cell memory-a raft,ecc,raft-3,ecc-3 "${memory[@]}"
  cell memory-b raft,ecc "${memory[@]}"
  for w in a b; do
    cell "base-$w" raft,ecc "${small[@]}" "${warm[@]}" --budget 80s
    cell "lease-$w" raft-lease,ecc "${small[@]}" "${sliced[@]}"
    for rate in 6000 12000; do
      cell "rate-$w-$rate" raft,ecc "${small[@]}" "${sliced[@]}" --rate "$rate"
    done
    cell "rate-$w-max" raft,ecc "${small[@]}" "${sliced[@]}" --rate max --clients 256
    cell "size-$w-256KiB" raft,ecc "${of256KiB[@]}" "${sliced[@]}"
    cell "kill-$w-2" 'raft kill-role=leader,ecc' "${kills[@]}" --kill 2
    cell "fsync-$w" raft,ecc "${small[@]}" "${sliced[@]}" --durability fsync --rate 500
    cell "grpc-$w" raft-grpc,ecc-grpc "${small[@]}" "${sliced[@]}" --rate 1000
  done

  cell three-a raft-3,ecc "${small[@]}" "${sliced[@]}"
  cell size-a-16KiB raft,ecc "${of16KiB[@]}" "${sliced[@]}"
  cell size-a-64KiB raft,ecc "${of64KiB[@]}" "${sliced[@]}"
  cell kill-a-1 'raft kill-role=leader,ecc' "${kills[@]}" --kill 1
  cell transport-a raft,raft-grpc "${small[@]}" "${sliced[@]}" --rate 1000
  cell cards-a-128B raft,ecc "${limited[@]}" --value-size 128
  for w in a b; do
    cell "pause-$w" 'raft fault=pause:leader@200ms,ecc fault=pause:any@200ms' "${small[@]}" "${whole[@]}" --timeout 3s
    cell "cards-$w-1KiB" raft,ecc "${limited[@]}"
    cell "cards-$w-16KiB" raft,ecc,ecc-copies "${limited[@]}" --value-size 16KiB
  done

  cell rebuild-a-1GB 'raft kill-role=follower,ecc' "${rebuild[@]}" --records 1M --duration 60s --repeat 1
  cell rebuild-a-50MB 'raft kill-role=follower,ecc' "${rebuild[@]}" --records 50000 --duration 8s --repeat 4
done

dotnet run -c Release -p:RunAnalyzers=false --project tests/Benchmarks -- study "$runs"
