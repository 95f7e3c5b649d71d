#!/bin/sh
# Upgrades the data and the clusters of the releases to today's build, with both strategies:
#   tests/upgrade.sh [OPTION OF harness run...]
# The releases are built from git history into artifacts/releases, once. Each writes a long-lived cluster, which today's
# build must resume with its keys, and a run, on which it must report. Nodes of 0.11.0 and later are also upgraded
# under load, and older ones must be refused. Exit code 0: all of that held.
# HARNESS names another command than ./harness.sh, NODE another program than the one built with it, and RELEASES other
# commits. StoredDataTests and ReleasedManifestTests cover 0.1.0.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
harness=${HARNESS:-$root/harness.sh}
today=${NODE:-$root/harness/bin/Release/net11.0/node/testbed-node}
kept=$root/artifacts/releases
stopped='eaafa815 6a48e52e 1b876868 c927ebd9 297faf14 0de277f9 66dd8d7a bf7c1324 d376afa8' # 0.2.0 to 0.10.0
rolling='af940a96' # 0.11.0
releases=${RELEASES:-$stopped $rolling}
export TESTBED_NODE_PROGRAM=''

for commit in $releases; do
  [ ! -f "$kept/$commit/program/built" ] || continue
  git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null ||
    { echo "this clone lacks commit $commit; run git fetch --unshallow" >&2; exit 64; }
  echo "building $commit ..."
  rm -rf "${kept:?}/$commit"
  mkdir -p "$kept/$commit/source"
  git -C "$root" archive "$commit" | tar -x -C "$kept/$commit/source"
  rm "$kept/$commit/source/global.json"
  # A release must build and run with today's .NET, and in spite of today's advisories.
  dotnet build "$kept/$commit/source/harness" -c Release -m:1 -v q --nologo \
    -p:RestoreLockedMode=false -p:NuGetAudit=false -p:RollForward=Major \
    -p:RunAnalyzers=false -p:CompileInAdvance=false -p:SourceRevisionId="$(git -C "$root" rev-parse "$commit")"
  mv "$kept/$commit/source/harness/bin/Release/"net* "$kept/$commit/program"
  rm -rf "$kept/$commit/source"
  touch "$kept/$commit/program/built"
done

status=0
fail() {
  echo "FAILED: $1" >&2
  status=1
}

# Checks that a command fails with the line about an old node.
refuses() {
  if said=$("$harness" "$@" 2>&1); then return 1; fi
  case $said in *'older than Testbed'*) ;; *) echo "$said" >&2; return 1 ;; esac
}

# Builds today's node, too.
"$harness" --version >/dev/null
for from in $releases; do
  old=$kept/$from/program
  for strategy in raft ecc; do
    echo "$strategy, from $from:"
    work=$(mktemp -d "$kept/work.XXXXXX")
    state=$work/cluster.json
    "$old/harness" run --strategy "$strategy" --durability os --rate 200 --duration 6s --kill 1 --max-lag 1s \
      --results "$work/runs" --no-report --quiet >/dev/null || fail "the release's own run"
    "$harness" report "$work/runs/latest" >/dev/null || fail "the report on its run"

    "$old/harness" cluster up --strategy "$strategy" --durability os --state "$state" >/dev/null
    "$old/harness" set greeting "from $from" --state "$state" >/dev/null || fail "the release's own write"
    case " $rolling " in
      *" $from "*) "$harness" node restart 0 --state "$state" >/dev/null || fail "the restart of one node" ;;
      *) refuses node restart 0 --state "$state" || fail "the refusal of its running nodes" ;;
    esac
    "$harness" cluster down --keep --state "$state" >/dev/null || fail "stopping its cluster"
    "$harness" cluster up --node-program "$today" --state "$state" >/dev/null || fail "resuming its cluster"
    [ "$("$harness" get greeting --state "$state")" = "from $from" ] || fail "reading its key"
    "$harness" cluster down --state "$state" >/dev/null || fail "removing its cluster"
    [ "$status" != 0 ] || rm -rf "$work"

    case " $rolling " in
      *" $from "*)
        "$harness" run --strategy "$strategy" --nodes 5 --workload a --durability os --results "$kept/runs" \
          --upgrade-from "$old/node/testbed-node" --upgrade-to "$today" --quiet "$@" || fail "the rolling upgrade"
        ;;
      *)
        refuses run --strategy "$strategy" --node-program "$old/node/testbed-node" --results "$kept/runs" --quiet ||
          fail "the refusal of its node program"
        ;;
    esac
  done
done
exit "$status"
