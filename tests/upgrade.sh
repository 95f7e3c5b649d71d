#!/bin/sh
# Upgrades clusters of the released nodes to today's under load, with both strategies:
#   tests/upgrade.sh [OPTION OF harness run...]
# The released nodes are built from git history into artifacts/releases, once. Twenty-six runs follow: from each
# release, and from a cluster in which every node runs a different release. Exit code 0: all were VALID.
# HARNESS names another command than ./harness.sh, NODE another program than the one built with it.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
harness=${HARNESS:-$root/harness.sh}
today=${NODE:-$root/harness/bin/Release/net11.0/node/testbed-node}
kept=$root/artifacts/releases
releases='2abd54a b8afb92 eaafa815 6a48e52e 1b876868 c927ebd9 297faf14 0de277f9 66dd8d7a bf7c1324 d376afa8 af940a96'
export TESTBED_NODE_PROGRAM=''

for commit in $releases; do
  [ ! -f "$kept/$commit/built" ] || continue
  git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null ||
    { echo "this clone lacks commit $commit; run git fetch --unshallow" >&2; exit 64; }
  echo "building the node of $commit ..."
  mkdir -p "$kept/$commit/source"
  git -C "$root" archive "$commit" | tar -x -C "$kept/$commit/source"
  # A release must build and run with today's .NET, and in spite of today's advisories.
  dotnet build "$kept/$commit/source/nodes/Node" -c Release -m:1 -v q --nologo -o "$kept/$commit/node" \
    -p:RestoreLockedMode=false -p:NuGetAudit=false -p:RollForward=Major \
    -p:RunAnalyzers=false -p:CompileInAdvance=false -p:SourceRevisionId="$(git -C "$root" rev-parse "$commit")"
  rm -rf "$kept/$commit/source"
  touch "$kept/$commit/built"
done

# This script starts a different release for each node.
mkdir -p "$kept/mixed/node"
export TESTBED_RELEASES="$kept"
cat >"$kept/mixed/node/testbed-node" <<'END'
#!/bin/sh
case " $* " in
  *" --id 0 "*) exec "$TESTBED_RELEASES/af940a96/node/testbed-node" "$@" ;;
  *" --id 4 "*) exec "$TESTBED_RELEASES/c927ebd9/node/testbed-node" "$@" ;;
  *" --id 1 "*) exec "$TESTBED_RELEASES/d376afa8/node/testbed-node" "$@" ;;
  *" --id 3 "*) exec "$TESTBED_RELEASES/b8afb92/node/testbed-node" "$@" ;;
  *) exec "$TESTBED_RELEASES/2abd54a/node/testbed-node" "$@" ;;
esac
END
chmod +x "$kept/mixed/node/testbed-node"

# Builds today's node, too.
"$harness" --version >/dev/null
status=0
for from in $releases mixed; do
  for strategy in raft ecc; do
    echo "$strategy, from $from:"
    "$harness" run --strategy "$strategy" --nodes 5 --workload a --durability os --results "$kept/runs" \
      --upgrade-from "$kept/$from/node/testbed-node" --upgrade-to "$today" --quiet "$@" || status=1
  done
done
exit "$status"
