#!/usr/bin/env bash
# Builds the harness for Windows, and runs smoke.sh with it under Wine, in a network that has only loopback.
# It needs wine, wine64 and iproute2, and root or user namespaces. The build and the runs stay in artifacts/wine.
set -eu -o pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
out=$root/artifacts/wine

publish() {
  # Wine 8 fails when .NET collects dynamic methods, so this build makes none.
  dotnet publish -c Release -r win-x64 --self-contained -v q -p:RunAnalyzers=false -p:DynamicCodeSupport=false \
    --artifacts-path "$out/build" "$@"
}

if [ "${1-}" != --inside ]; then
  publish "$root/nodes/Node" -o "$out/programs/node"
  publish "$root/chaos/Links" -o "$out/programs/linkd"
  publish "$root/harness" -p:HarnessPrograms="$out/programs" -o "$out/harness"
  exec unshare --map-root-user --net "$0" --inside
fi

ip link set lo up
# A prefix has a link to /, which tools that search the clone would follow.
WINEPREFIX=$(mktemp -d)
export WINEPREFIX WINEDEBUG=-all WINEDLLOVERRIDES="mshtml=;winedbg.exe=" LC_ALL=C.UTF-8
unset TESTBED_NODE_PROGRAM
trap 'wineserver --kill || true; rm -rf "$WINEPREFIX"' EXIT
WINEDLLOVERRIDES="mscoree=;mshtml=" wineboot --init
wine winecfg -v win10
wineserver --wait

cd "$out"
rm -rf runs
"$root/tests/smoke.sh" harness/node timeout 10m wine harness/harness.exe
