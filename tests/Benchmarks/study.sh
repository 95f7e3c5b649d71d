#!/usr/bin/env bash
# Makes the tables and pictures of docs/STUDY.md anew, on a Linux machine that does nothing else:
#   tests/Benchmarks/study.sh                  all parts that are not done; about 25 minutes on two cores
#   tests/Benchmarks/study.sh links paused     these alone
#   tests/Benchmarks/study.sh --minutes 24     a part that overruns its share of the time ends with the runs it has
#   tests/Benchmarks/study.sh --smoke          one short run of each, to see that it works; docs/ stays as it is
#
# The runs stay in artifacts/study. After an interruption the same command goes on; remove that directory, or the one
# of a part in it, to measure again. HARNESS and TESTBED_NODE_PROGRAM name programs that are built already.
set -u -o pipefail
cd "$(dirname "$0")/../.." || exit 1
trap 'exit 130' INT TERM

fail() {
  echo "study: $*" >&2
  exit 1
}

# The parts in their order, each with the seconds that it may take of 1,470.
order=(sizes coding links kills paused fsync grpc raft-1KiB ecc-1KiB raft-64KiB ecc-64KiB)
declare -A share=([sizes]=400 [coding]=20 [links]=190 [kills]=235 [paused]=75 [fsync]=145 [grpc]=85
  [raft-1KiB]=80 [ecc-1KiB]=80 [raft-64KiB]=80 [ecc-64KiB]=80)

smoke='' minutes='' chosen=() failed=''
while [ $# -gt 0 ]; do
  case $1 in
    --smoke) smoke=yes ;;
    --minutes) [[ ${2-} =~ ^[1-9][0-9]*$ ]] && minutes=$2 && shift || fail "--minutes needs a whole number" ;;
    *) [[ " ${order[*]} " == *" $1 "* ]] && chosen+=("$1") || fail "there is no part '$1'; choose from ${order[*]}" ;;
  esac
  shift
done
[ ${#chosen[@]} -gt 0 ] || chosen=("${order[@]}")

kept=$PWD/artifacts/study docs=docs
many=4 few=3 short=3s long=5s common=(--warmup 500ms)
[ -f docs/STUDY.md ] || fail "there is no docs/STUDY.md"
if [ -n "$smoke" ]; then
  kept=$kept-smoke docs=$kept many=1 few=1 short=1500ms long=2s common=(--warmup 0s --max-lag 10s --timeout 5s)
  mkdir -p "$kept/images" && cp docs/STUDY.md "$kept/"
fi
page=$docs/STUDY.md
mkdir -p "$kept"

harness=${HARNESS:-./harness.sh}
export TESTBED_NODE_PROGRAM=${TESTBED_NODE_PROGRAM:-$kept/node/testbed-node}
if [ ! -f "$TESTBED_NODE_PROGRAM" ]; then
  echo "building ..."
  dotnet publish nodes/Node -c Release --use-current-runtime -p:PublishAot=true --disable-build-servers \
    -o "$kept/node" >"$kept/build.log" 2>&1 || fail "Native AOT needs gcc or clang; see $kept/build.log"
fi
build=$("$harness" --version && cksum <"$TESTBED_NODE_PROGRAM") || fail "$harness or $TESTBED_NODE_PROGRAM is not there"
[ -f "$kept/build" ] || echo "$build" >"$kept/build"
[ "$build" = "$(cat "$kept/build")" ] || fail "the runs in $kept are of another build; remove it"

# The newest file of that name in a part's report; nothing where there is none.
newest() { find "$kept/$1" -mindepth 2 -maxdepth 2 -name "$2" 2>/dev/null | sort | tail -n 1; }

# The runs of one side of the part "sizes" that count, by rounds, with commas between.
runs_of() {
  grep "^goodput_per_s,.*,\"ECC ($1)\",.*,VALID," "$(newest sizes sweep.csv)" | cut -d, -f5 |
    sed "s|^|$kept/sizes/|" | paste -sd, -
}

# Sets "words" to the arguments of a part. Records and rates leave the two cores more than half idle.
arguments() {
  local sides=(--side raft --side 'ecc code=5,1' --side 'ecc code=5,3') node
  local compare=(compare --no-report "${common[@]}" --duration "$short")
  local large="256KiB records=200 rate=150 duration=$long"
  case $1 in
    sizes) words=("${compare[@]}" "${sides[@]}" --workload a --repeat "$many"
      --vary "value-size=128 records=60000;1KiB records=20000;16KiB records=2000 rate=1000;$large") ;;
    coding) words=(compare "$(runs_of 5,1)" "$(runs_of 5,3)") ;;
    links) # At 64 KiB Raft's busiest links are 40 % full.
      words=("${compare[@]}" "${sides[@]}" --workload a --repeat "$few" --records 256
        --vary 'value-size=1KiB rate=1000;8KiB rate=600;64KiB rate=150')
      for node in 0 1 2 3 4; do words+=(--fault "slow-link:n$node@0s rate 12500KB"); done ;;
    kills) words=(compare --no-report "${common[@]}" --duration "$long" --workload b --repeat "$few" --records 2000
      --side 'raft kill-role=leader as=Raft' "${sides[@]:2}" --vary 'kill=0,1,2' --kill-at 500ms --no-restart) ;;
    paused) words=("${compare[@]}" --workload b --repeat "$few" --records 2000
      --side 'raft fault=pause:leader@500ms as=Raft' --side 'ecc code=5,1 fault=pause:any@500ms as=ECC (5,1)'
      --side 'ecc code=5,3 fault=pause:any@500ms as=ECC (5,3)') ;;
    fsync) words=("${compare[@]}" "${sides[@]}" --workload a --repeat "$few" --durability fsync
      --vary "value-size=1KiB records=2000 rate=1000;${large/rate=150/rate=60}") ;;
    grpc) words=("${compare[@]}" --workload a --repeat "$few" --records 2000
      --vary 'transport=raw,grpc' --vary 'strategy=raft,ecc') ;;
    *) words=(find-rate "${common[@]}" --duration 1500ms --workload a --strategy "${1%-*}" --value-size "${1#*-}"
      --limit 'writes.p99 < 20ms')
      [ "${1#*-}" = 1KiB ] && words+=(--records 2000 --rate 20000 --clients 256) || words+=(--records 256 --rate 1000) ;;
  esac
}

# measure PART SECONDS: 0 seconds are no limit. Void runs are a result; an interrupted part is not done.
measure() {
  local part=$1 begun=$SECONDS code
  printf '%s  %-11s' "$(date +%T)" "$part"
  mkdir -p "$kept/$part"
  arguments "$part" 2>"$kept/$part/log"
  timeout --foreground --preserve-status --kill-after 60 "$2" "$harness" "${words[@]}" --results "$kept/$part" \
    >"$kept/$part/out" 2>>"$kept/$part/log"
  code=$?
  case $code in
    0 | 1 | 3 | 4) [ -z "$(newest "$part" sweep.csv)$(newest "$part" find-rate.csv)" ] || touch "$kept/$part/done" ;;
  esac
  [ "$code" = 0 ] || failed="$failed $part"
  echo "$((SECONDS - begun)) s, exit code $code: $({ tail -n 1 "$kept/$part/log"; head -n 1 "$kept/$part/out"; } |
    tail -n 1 | cut -c1-150)"
}

# put MARKER TEXT: the text stands behind the marker now, up to the next end.
put() {
  [ -n "$2" ] || return 0
  TEXT=$2 awk -v marker="<!-- study $1 -->" '
    $0 == "<!-- end -->" { inside = 0 }
    !inside { print }
    $0 == marker { inside = 1; print ""; print ENVIRON["TEXT"]; print "" }' "$page" >"$kept/page" &&
    cat "$kept/page" >"$page"
}

# table PART METRIC...: each metric is NAME=KEY of sweep.csv.
table() {
  local part=$1 files
  shift
  files=("$(newest "$part" sweep.csv)")
  [ -n "${files[0]}" ] || return 0
  [ "$part" != sizes ] || [ -z "$(newest coding sweep.csv)" ] || files+=("$(newest coding sweep.csv)")
  put "$part" "$(IFS=, && awk -v metrics="$*" -f tests/Benchmarks/study.awk "${files[@]}")"
}

picture() { [ -z "$(newest "$1" "$2")" ] || cp "$(newest "$1" "$2")" "$docs/images/study-$3.png"; }

# What a search found.
rate_of() {
  sed -nE -e '1s/^not done.*so far: ([0-9,.]+\/s) (is|meets) .*/\1, cut short/p' -e '1s/^([0-9,.]+\/s) (is|meets) .*/\1/p' \
    "$kept/$1/out" 2>/dev/null | grep . || echo -
}

write() {
  local cpu=CPU=cpu_us_per_op read='read p50=read_latency_p50_us' tail='read p99=read_latency_p99_us' size
  local updates=('update p50=update_latency_p50_us' 'update p99=update_latency_p99_us')
  table sizes stored=stored_total sent=sent_per_op "$cpu" "$read" "${updates[@]}"
  table links "$read" "${updates[@]}"
  table kills sent=sent_bytes_per_op "$read" "$tail" "${updates[0]}" 'write stall=write_stall_us'
  table paused "$tail" 'write stall=write_stall_us'
  table fsync "${updates[@]}"
  table grpc "$cpu" sent=sent_bytes_per_op "$read" "${updates[@]}"
  [ ! -d "$kept/raft-1KiB" ] || put rates "$(
    printf '|value-size|Raft|ECC (5,3)|\n|--:|--:|--:|\n'
    for size in 1 64; do echo "|$size KiB|$(rate_of raft-${size}KiB)|$(rate_of ecc-${size}KiB)|"; done
  )"
  picture sizes sweep-bytes.png bytes
  picture sizes sweep-cost.png sizes
  picture links sweep-cost.png links
  picture kills sweep-faults.png kills
  picture fsync sweep-cost.png fsync
  put taken "Taken on $(date +%F) with version ${build%%[+$'\n']*}, on $(nproc) cores of $(
    sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo)."
}

todo=() shares=0
for part in "${order[@]}"; do
  # "coding" only reads the runs of "sizes", and follows them.
  [[ $part != coding || " ${todo[*]} " != *" sizes "* ]] || { rm -rf "$kept/coding" && chosen+=(coding); }
  if [[ " ${chosen[*]} " == *" $part "* && ! -f $kept/$part/done ]]; then
    todo+=("$part")
    shares=$((shares + ${share[$part]}))
  fi
done

for part in "${todo[@]}"; do
  # What a part leaves of its time goes to the later ones. Its report takes some seconds more.
  seconds=0
  [ -z "$minutes" ] || seconds=$(((minutes * 60 - 15 - SECONDS) * ${share[$part]} / shares))
  [[ -z $smoke || $part != *KiB ]] || seconds=20
  shares=$((shares - ${share[$part]}))
  if [[ -n $minutes && $seconds -le 0 ]]; then failed="$failed $part"; else measure "$part" "$seconds"; fi
  write
done

[ ${#todo[@]} -gt 0 ] || write
echo "done in $((SECONDS / 60)) minutes; $page has $(wc -w <"$page") words"
[ -z "$failed" ] || fail "not all runs were made or valid in:$failed; see $kept/PART/out and log"
