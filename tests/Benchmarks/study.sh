#!/usr/bin/env bash
# Regenerates the data, chart and tables of docs/STUDY.md, in about 45 minutes. It needs Linux, gcc or
# clang, a Docker engine, 8 GB of memory and an otherwise idle machine.
#
#   [HARNESS=PROGRAM TESTBED_NODE_PROGRAM=PROGRAM] [PART=local|sites] study.sh [MINUTES]
#
# No comparison starts after MINUTES. The first two variables name a finished build; without them the work tree is built.
# PART measures only the cells without sites, or only those with sites, and keeps the data of the others.
# The build and the runs are kept in artifacts/study, so the same command resumes after an interruption. Remove that
# directory to measure another build.
set -u -o pipefail
shopt -s nullglob
trap 'exit 130' INT TERM
void=4 # the harness's exit code

fail() {
  echo "study: $*" >&2
  exit 1
}

[[ $# -le 1 && ${1:-1} =~ ^[1-9][0-9]*$ ]] || fail "the only argument is a time limit in minutes, such as 30"
limit=$((${1:-1440} * 60))
root=$(realpath "$(dirname "$0")/../..")
study=$root/artifacts/study
build=$study/build
attempt=$study/attempt
failed=()

# Copies the programs, so that an edit in the work tree cannot change the build in the middle of the study.
keep_build() {
  local harness=${HARNESS:-} node=${TESTBED_NODE_PROGRAM:-}
  local trial=(run --cluster docker --records 100 --rate max --warmup 0s --duration 1s --no-report --quiet)
  rm -rf "$attempt"
  if [ -z "$harness" ]; then
    command -v gcc clang >/dev/null || fail "the nodes are compiled with Native AOT; install gcc or clang"
    harness=$root/harness/bin/Release/net11.0/harness
    node=$root/artifacts/native/testbed-node
    env -u TESTBED_NODE_PROGRAM "$root/harness.sh" --native "${trial[@]}" --results "$attempt" || fail "a trial in Docker failed"
  fi

  [[ -x $harness && -x $node ]] || fail "'$harness' and '$node' must be the harness and a node built with Native AOT"
  rm -rf "$attempt"
  mkdir -p "$study"
  { cp -a "$(dirname "$(realpath "$harness")")" "$attempt" && cp "$node" "$attempt/native-node"; } || exit 1
  mv "$attempt" "$build"
}

# usable_pairs CELL SIDES: counts the pairs whose runs are all VALID and undisturbed. StudyCell uses the same rule.
usable_pairs() {
  local count=0 batch runs first run
  for batch in "$1"/*/; do
    runs=("$batch"2*/summary.json)
    for ((first = 0; first + $2 <= ${#runs[@]}; first += $2)); do
      for run in "${runs[@]:first:$2}"; do
        if ! grep -qi '^  "verdict": "valid"' "$run" || grep -q '"spans": \[$' "$run"; then
          continue 2
        fi
      done
      count=$((count + 1))
    done
  done
  echo "$count"
}

# cell QUESTION-WORKLOAD[-SETTING] PAIRS SIDE,SIDE[,...] OPTION...: compares the sides, each with its options.
# A side's label begins with its store.
# It then makes up for disturbed and VOID pairs, at most three times, until the cell has twice PAIRS in all. No measured
# value decides which runs are made or used.
cell() {
  local name=$1 wanted=$2 directory=$study/cells/$1 sides each label options batch made missing allowed begun code
  [[ ${PART:-$part} = "$part" ]] || return 0
  IFS=, read -ra sides <<<"$3"
  shift 3
  for each in "${sides[@]}"; do
    read -r label options <<<"$each"
    set -- "$@" --side "${label%%-*} ${options//;/,} label=$label as=$label"
  done

  for batch in 1 2 3 4; do
    [ ! -d "$directory/$batch" ] || continue
    made=("$directory"/*/2*/)
    missing=$((wanted - $(usable_pairs "$directory" ${#sides[@]})))
    allowed=$((2 * wanted - ${#made[@]} / ${#sides[@]}))
    ((missing <= allowed)) || missing=$allowed
    ((missing > 0 && SECONDS < limit)) || return 0

    begun=$SECONDS
    rm -rf "$attempt"
    mkdir -p "$attempt"
    TESTBED_NODE_PROGRAM=$build/native-node "$build/harness" compare --workload "$(cut -d- -f2 <<<"$name")" \
      --repeat "$missing" --seed $((100 * batch)) --no-report --results "$attempt" "$@" >"$attempt/log" 2>&1
    code=$?
    if [[ $code != 0 && $code != "$void" ]]; then
      mv -T "$attempt" "$(mktemp -d "$study/failed-$name-XXX")"
      echo "$(date +%T)  $name: failed with exit code $code"
      failed+=("$name")
      return
    fi

    mkdir -p "$directory"
    mv "$attempt" "$directory/$batch"
    echo "$(date +%T)  $name: $((SECONDS - begun)) s, $(usable_pairs "$directory" ${#sides[@]}) of $wanted pairs usable"
  done
}

[ -d "$build" ] || keep_build

# The CSV files do not hold these settings: docs/STUDY.md and the labels of the tables repeat them.
lease='raft-lease reads=lease'
copies='ecc-copies code=5;1' # a comma would end the side
kills=(--records 100000 --warmup 1s --duration 8s --kill 2 --kill-at 1s --restart-at 3s)
large=(--records 61000 --value-size 16KiB --rate 1000 --warmup 1s --duration 11s)

# One kill, because Raft sends one snapshot at a time: two of its nodes would share a limit that each ECC node has alone.
large+=(--kill 1 --kill-at 500ms --restart-at 2s)
peak=(--rate max --clients 256 --warmup 1s --duration 2s)

# Five nodes get half a CPU in all, which leaves the client more than it needs. A throttled node waits up to 90 ms, far
# less than an election timeout. The quota also slows loading and the final read, so there are few records.
quota=("${peak[@]}" --records 1000 --cluster docker --node-cpus 0.1)

# Cold ECC nodes answer late, so some records are loaded narrow. The warm-up outlasts their widening.
short=(--records 250 --warmup 1s --duration 1500ms)
limited=("${short[@]}" --rate max --fault 'slow-link:all@0s node-rate 12500KB')

# The main rows come first, so that an interruption loses the least. A fault hits the leader of the side "raft".
part=local
cell healthy-a 4 "raft,$lease,ecc" --records 100000 --warmup 1s --duration 3s
cell kills-a 5 'raft kill-role=leader,raft-follower kill-role=follower,ecc' "${kills[@]}"
cell peak-a 4 raft,ecc "${peak[@]}" --records 10000
cell peak-b 3 "raft,$lease,ecc" "${peak[@]}" --records 10000
cell quota-a 3 "raft,ecc,$copies" "${quota[@]}"
cell quota-b 3 "raft,$lease,ecc" "${quota[@]}"
cell bandwidth-a-1KiB 3 "raft,ecc,$copies" "${limited[@]}"

cell bandwidth-a-16KiB 3 raft,ecc "${limited[@]}" --value-size 16KiB
cell bandwidth-b-16KiB 3 raft,ecc "${limited[@]}" --value-size 16KiB
cell bandwidth-a-128B 3 raft,ecc "${limited[@]}" --value-size 128
cell saturated-a-64KiB 3 raft,ecc "${short[@]}" --value-size 64KiB --rate max
cell large-a 3 'raft kill-role=leader,ecc' "${large[@]}"

# by_role KIND WHEN: the sides for a fault on Raft's leader, on a follower, and on a node of ECC.
by_role() { echo "raft fault=$1:leader@$2,raft-follower fault=$1:follower@$2,ecc fault=$1:any@$2"; }
cell pause-a 3 "$(by_role pause 200ms)" "${short[@]}" --timeout 3s

# Uniform keys, so that each is rewritten about ten times after the slow nodes are detected.
rewritten=(--records 250 --warmup 1s --duration 3500ms --property requestdistribution=uniform)
cell slow-a-one 3 "$(by_role slow-link '0s delay 4ms')" "${rewritten[@]}"
cell slow-a-two 3 raft,ecc "${rewritten[@]}" --fault 'slow-link:n0@0s delay 4ms' --fault 'slow-link:n1@0s delay 4ms'

# A transfer makes the named node lead, or the next one if it leads already. So the first one ends at the clients' site,
# and a second one at its node.
part=sites
near='fault=transfer:n0@0s in warm-up'
led_by() { echo "$near fault=transfer:$1@700ms in warm-up"; }
sites=(--sites 'n0,n1,clients|n2,n3|n4' --rate 200 --warmup 1500ms)
regions=("${sites[@]}" --round-trip 60ms --bandwidth 200Mbit)
placed="raft $near,raft-far $(led_by n4),ecc"
leased="$placed,$lease $near,raft-far-lease reads=lease $(led_by n4)"
cell sites-a-regions 3 "$leased" "${regions[@]}" --records 250 --duration 2s
cell sites-b-regions 3 "$placed" "${regions[@]}" --records 250 --duration 2s
cell sites-a-zones 3 "$leased" "${sites[@]}" --round-trip 2ms --bandwidth 1Gbit --records 250 --duration 2s

for site in 2 3; do
  lost="fault=partition:site$site@1s for 3s"
  cell "sites-a-regions-loss$site" 3 "raft $(led_by n$((site + 1))) $lost,raft-near $near $lost,ecc $lost" \
    "${regions[@]}" --records 250 --duration 5s --timeout 3s
done

rebuilt=("${regions[@]}" --records 100000 --duration 7s)
kill='fault=kill:n2@500ms for 500ms'
cell sites-a-regions-n2 3 "raft $near $kill,raft-beside $(led_by n3) $kill,ecc $kill" "${rebuilt[@]}"
kill='fault=kill:n4@500ms for 500ms'
cell sites-a-regions-n4 3 "raft $near $kill,ecc $kill" "${rebuilt[@]}"

((SECONDS < limit)) || echo "study: the time limit has passed; the same command measures what is missing" >&2
cd "$root" || exit 1
dotnet run -c Release -p:RunAnalyzers=false --project tests/Benchmarks -- study "$study/cells" || exit 1
[ ${#failed[@]} = 0 ] || fail "these cells failed: ${failed[*]}; see the logs in $study/failed-*"
