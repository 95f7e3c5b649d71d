#!/usr/bin/env bash
# Shows the findings of docs/FINDINGS.md again: those that are named, or all.
#
#   run.sh [--runs N] [NAME...]
#
# A store that shows a finding has five tries, and one that passes has one. With --runs each has N runs, which are counted.
# Exit code 1: a finding did not show, or a store that should pass did not. Stores that cannot be had are skipped.
#
#   HARNESS           the program to run; default: harness.sh of this checkout
#   FINDINGS_STORES   where other versions of stores are installed; default: artifacts/findings/stores
#   FINDINGS_RESULTS  where the runs stay; default: artifacts/findings/results
#
# Each directory has run.options for `harness run`, and finding.sh. That sets `symptom`, a jq condition on summary.json, and
# calls `shows` or `passes` with a store and further options. A store is an installed program, conda:PACKAGE=VERSION
# from conda-forge, nuget:TOOL=VERSION or npm:PACKAGE=VERSION. Where the installed version does not suit, it calls
# `skip` with the reason.
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=${here%/examples/findings}

refuse() { echo "run.sh: $1" >&2; exit 64; }

# The realpath of macOS needs a path that exists.
absolute() { case $1 in /*) echo "$1" ;; *) echo "$PWD/$1" ;; esac; }

runs=
if [ "${1-}" = --runs ]; then
  [[ ${2-} =~ ^[1-9][0-9]*$ ]] || refuse "--runs takes a number, such as 5"
  runs=$2
  shift 2
fi
all=$(cd "$here" && dirname -- */finding.sh)
# shellcheck disable=SC2086 # one word for each name
[ "$#" -gt 0 ] || set -- $all
names=()
for name in "$@"; do
  base=$(basename -- "$name")
  names+=("$base")
  [ -f "$here/$base/finding.sh" ] || refuse "no finding '$name'; usage: run.sh [--runs N] [NAME...], of: ${all//$'\n'/ }"
done
command -v jq >/dev/null || refuse "jq is needed to read the results; apt-get install jq"
harness=$(command -v "${HARNESS:-$root/harness.sh}") || refuse "HARNESS=${HARNESS-} is no program"
harness=$(absolute "$harness")
stores=$(absolute "${FINDINGS_STORES:-$root/artifacts/findings/stores}")
results=$(absolute "${FINDINGS_RESULTS:-$root/artifacts/findings/results}")

# No built-in store runs, so harness.sh need not build one.
export TESTBED_NODE_PROGRAM=
trap 'exit 130' INT

# provide STORE: prints the PATH on which it comes first, or fails and prints why it cannot be had.
provide() {
  local package=${1#*:} install
  local home=$stores/${package//[=\/]/-}
  case $1 in
    conda:*) install=(micromamba create -y -q -p "$home" --override-channels -c conda-forge "$package") ;;
    nuget:*) install=(dotnet tool install "${package%=*}" --version "${package#*=}" --tool-path "$home/bin") ;;
    npm:*) install=(npm install --prefix "$home" --ignore-scripts "${package/=/@}") ;;
    *)
      # Debian keeps PostgreSQL off the PATH, where the harness finds it too.
      command -v "$1" >/dev/null || compgen -G "/usr/lib/postgresql/*/bin/$1" >/dev/null \
        || { echo "it is not installed; see: harness systems"; return 1; }
      echo "$PATH"
      return
      ;;
  esac
  if [ ! -f "$home/.installed" ]; then
    command -v "${install[0]}" >/dev/null || { echo "${install[0]} is needed to install it"; return 1; }
    mkdir -p "$stores" && rm -rf "$home"
    "${install[@]}" >"$home.log" 2>&1 || { echo "it could not be installed; see $home.log"; return 1; }
    touch "$home/.installed"
  fi
  echo "$home/bin:$PATH"
}

# outcome EXIT-CODE DIRECTORY: showed, passed, or neither. A void run proves nothing, whatever else its summary says.
outcome() {
  case $1 in
    0 | 2 | 3) jq -r "if ($symptom) then \"showed\" elif .verdict == \"valid\" then \"passed\" else \"neither\" end" \
      "$2/latest/summary.json" ;;
    *) echo neither ;;
  esac
}

say() { printf '%-26s %-12s %s\n' "$name" "$1" "$2"; }

skip() {
  say skipped "$1"
  skipped=$((skipped + 1))
}

# try showed|passed RUNS STORE [OPTION...]
try() {
  local wanted=$1 most=${runs:-$2} store=$3 path
  shift 3
  if ! path=$(provide "$store"); then
    skip "$store: $path"
    return
  fi

  local place=$results/$name/$((++step))-$wanted began=$SECONDS seed=0 hits=0 code version
  mkdir -p "$place"
  while ((seed < most)) && { [ -n "$runs" ] || ((hits == 0)); }; do
    seed=$((seed + 1))
    (cd "$here/$name" && PATH=$path NODE_PATH=${path%%/bin:*}/node_modules \
      exec "$harness" run --options run.options --seed "$seed" --results "$place" "$@") \
      >"$place/seed-$seed.txt" 2>&1
    code=$?
    ((code != 130)) || exit 130
    [ "$(outcome "$code" "$place")" != "$wanted" ] || hits=$((hits + 1))
  done

  version=$(jq -er .cluster_facts.store "$place/latest/manifest.json" 2>/dev/null) || version=$store
  local counts="in $hits of $seed, $(((SECONDS - began) / seed)) s a run: $version${*:+, $*}"
  if ((hits == seed)) || { [ "$wanted" = showed ] && ((hits > 0)); }; then
    say "$wanted" "$counts"
    expected=$((expected + 1))
  else
    say UNEXPECTED "$wanted $counts; see $place"
    unexpected=$((unexpected + 1))
  fi
}

shows() { try showed 5 "$@"; }
passes() { try passed 1 "$@"; }

expected=0 unexpected=0 skipped=0
for name in "${names[@]}"; do
  step=0 symptom=false
  # shellcheck source=/dev/null
  . "$here/$name/finding.sh"
done
echo "$expected as expected, $unexpected unexpected, $skipped skipped; summaries and reports are in $results"
((unexpected == 0))
