#!/bin/sh
# Packs the library, and runs a copy of this example against the package, outside the checkout.
# Arguments go to `dotnet pack`.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)

# NuGet never takes a version anew that it has cached, so each try has its own.
version=0.12.0-example.$(date +%s)
cache=$(dotnet nuget locals global-packages --list | sed 's/^[^:]*: //')
finish() {
  status=$?
  runs=$work/example/bin/Release/net11.0/results/runs
  if [ "$status" != 0 ] && [ -d "$runs" ]; then
    kept=$(mktemp -d "${TMPDIR:-/tmp}/testbed-example.XXXXXX")
    mv "$runs" "$kept"
    echo "the example failed; its runs are in $kept/runs" >&2

    # .ci/run moves the directories in this file to its artifacts.
    printf 'Unknown\texample\texamples-xunit\t%s\n' "$kept" >>"${TESTBED_FAILED_RUNS:-/dev/null}"
  fi
  rm -rf "$work" "$cache/testbed/$version"
}
trap finish EXIT
dotnet pack "$here/../../harness/Library" -c Release -v q -o "$work/feed" -p:PackageVersion="$version" "$@"

mkdir "$work/example"
cp "$here"/*.cs "$here"/*.json "$work/example"
sed "/\"Testbed\"/s/Version=\"[^\"]*\"/Version=\"$version\"/" "$here/StoreTests.csproj" >"$work/example/StoreTests.csproj"
cd "$work/example"
dotnet build -c Release -v q -warnaserror -p:RestoreAdditionalProjectSources="$work/feed"
if find bin | grep -iE 'docker|kubernetes|skia'; then
  echo "the package must not bring these" >&2
  exit 1
fi
dotnet test -c Release --no-build
