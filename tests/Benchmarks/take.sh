#!/usr/bin/env bash
# Takes the measurements of the two pages of benchmarks anew, on a Linux machine that does nothing else:
#   tests/Benchmarks/take.sh                     all sections, in about eight minutes
#   tests/Benchmarks/take.sh links isal          these alone
#   tests/Benchmarks/take.sh --anyway isal       on a busy machine, too, to see that it works; the page says so
#
# What a section's command prints stands between two markers of the page, which do not show. Below it stands when, at
# which commit and on what it was taken, until that is the same for all sections: then the top of the page says it.
# Where a command fails, such as for want of Redis, etcd or libisal2, the section keeps its numbers.
set -u -o pipefail
cd "$(dirname "$0")/../.." || exit 1
pages=(docs/design/benchmarks.md tests/Benchmarks/README.md)
kept=artifacts/bench # all that was printed, and the runs
most_busy=10         # percent of CPU time that others may take
export TESTBED_NODE_PROGRAM=$PWD/artifacts/node/testbed-node TESTBED_RESULTS=$PWD/$kept/runs
trap 'exit 130' INT

# Rows that the page has no room for. One that begins with blanks goes with the one above it.
declare -A without=(
  [isal]='rebuild one|^4[+]2|^The loop|^wrote'
  [adapters]=' put '
)

fail() {
  echo "take: $*" >&2
  exit 1
}

# What a benchmark says of the machine, up to the first empty line, is not repeated on the page.
benchmark() { dotnet tests/Benchmarks/bin/Release/net11.0/Testbed.Benchmarks.dll "$@" | sed '1,/^$/d'; }

# Percent of CPU time that is taken now.
busy() {
  { head -n 1 /proc/stat; sleep 1; head -n 1 /proc/stat; } | awk '
    { idle = $5 + $6; all = 0; for (i = 2; i <= 9; i++) all += $i }
    NR == 1 { idle_before = idle; all_before = all }
    END { printf "%d", 100 - 100 * (idle - idle_before) / (all - all_before) }'
}

# Waits until nothing else runs: a build or a section may need a moment to end.
rest_before() {
  local now
  [ -z "$anyway" ] || return 0
  for _ in $(seq 20); do
    now=$(busy)
    [ "$now" -ge "$most_busy" ] || return 0
  done
  fail "stopped before $1: other programs take $now % of the CPUs. End them, and take the rest by name"
}

# put MARKER TEXT: the text stands behind the marker now, up to the next end.
put() {
  TEXT=$2 awk -v marker="<!-- $1 -->" '
    $0 == "<!-- end -->" { inside = 0 }
    !inside { print }
    $0 == marker { inside = 1; print ""; print ENVIRON["TEXT"]; print "" }' "$page" >"$kept/page" &&
    cat -s "$kept/page" >"$page"
}

# take SECTION ARGUMENT...: runs a benchmark, and puts its command and what it prints into the page.
take() {
  local section=$1 begun=$SECONDS text
  shift
  [[ -z $chosen || " $chosen " == *" $section "* ]] || return 1
  page=$(grep -lxF -- "<!-- take $section -->" "${pages[@]}")
  rest_before "$section"
  printf '%s  %-13s' "$(date +%T)" "$section"
  if ! benchmark "$@" >"$kept/$section.txt" 2>"$kept/$section.log" ||
    grep ': skipped: ' "$kept/$section.txt" >>"$kept/$section.log"; then
    echo "failed, the page keeps its old numbers: $(tail -n 1 "$kept/$section.log")"
    failed="$failed $section"
    return 1
  fi

  text=$(
    echo "    dotnet run -c Release --project tests/Benchmarks -- $*"
    echo
    awk -v without="${without[$section]-}" '
      /^---[- ]*$/ { next }
      /^[^ ]/ { skipped = without != "" && $0 ~ without }
      !skipped || !NF { print (NF ? "    " $0 : "") }' "$kept/$section.txt"
    printf '\n%s\n' "$taken"
  )
  put "take $section" "$text"
  echo "$((SECONDS - begun)) s"
}

anyway='' failed=''
[ "$(uname -s)" = Linux ] || fail "this needs Linux"
if [ "${1-}" = --anyway ]; then
  anyway=yes
  shift
fi
for section; do
  grep -qxF -- "<!-- take $section -->" "${pages[@]}" ||
    fail "there is no section '$section'; choose from $(sed -n 's/^<!-- take \(.*\) -->$/\1/p' "${pages[@]}" | paste -sd' ' -)"
done
chosen="$*"

mkdir -p "$kept"
rm -rf "$TESTBED_RESULTS"
rest_before "the build"
echo "building ..."
[ "$(uname -m)" = aarch64 ] && platform=linux-arm64 || platform=linux-x64
{
  dotnet publish nodes/Node -c Release -r "$platform" -p:PublishAot=true -o artifacts/node &&
    dotnet build tests/Benchmarks -c Release
} >"$kept/build.log" 2>&1 || fail "the build failed (Native AOT needs gcc or clang); all it said is in $kept/build.log"
dotnet build-server shutdown >>"$kept/build.log" 2>&1 # they go on working after the build

commit=$(git rev-parse --short HEAD)
git diff --quiet HEAD -- . ':!docs' ':!*.md' || commit="$commit with changes"
machine=$(benchmark machine) || fail "the benchmarks do not start"
taken="Taken on $(date +%F) at commit $commit${anyway:+, beside other work}: $machine."

take cluster cluster
take tail tail
take soak soak a 10000000
take adapters adapters
take links links
take syncs syncs
take faults calibration faults process
take isal isal

# What all sections of a page say of their taking is said once.
for page in "${pages[@]}"; do
  if [ "$(grep -cxF -- "$taken" "$page")" -ge "$(grep -c '^<!-- take ' "$page")" ]; then
    grep -vxF -- "$taken" "$page" >"$kept/page" && cat "$kept/page" >"$page"
    put taken "$taken"
  fi
done
echo "done in $((SECONDS / 60)) minutes; see: git diff ${pages[*]}"
[ -z "$failed" ] || fail "failed:$failed"
