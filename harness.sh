#!/bin/sh
# Starts the harness, and builds it first if a source file has changed. For commands that measure, it also builds the
# nodes with Native AOT if this machine can. Set TESTBED_NODE_PROGRAM, even to an empty value, to skip that.
set -e
root=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
program=$root/harness/bin/Release/net10.0/harness
stamp=$program.dll
native=$root/artifacts/native

# is_old STAMP DIR...
is_old() (
  cd "$root"
  since=$1
  shift
  [ ! -f "$since" ] || [ -n "$(
    find "$@" \( -name bin -o -name obj -o -path results/runs \) -prune -o -type f \
      \( -name '*.cs' -o -name '*.csproj' -o -name '*.targets' -o -name '*.proto' -o -path '*/External/*.json' -o -name 'workload?' \) \
      -newer "$since" -print | head -n 1
    find . -maxdepth 1 \( -name 'Directory.*' -o -name global.json \) -newer "$since" -print
  )" ]
)

wants_native() {
  [ -z "${TESTBED_NODE_PROGRAM+set}" ] || return 1
  case " $* " in
    *" --help "* | *" -h "* | *" --dry-run "*) return 1 ;;
    " run "* | " compare "* | " find-rate "*) ;;
    *) return 1 ;;
  esac
  [ "$(uname -s)" = Linux ] && { command -v clang || command -v gcc; } >/dev/null
}

# The compilers are .NET programs that run for only seconds here. PGO, recompilation and server GC would take more than
# half of that time. Analyzers run only in a normal `dotnet build`.
quick_dotnet() {
  DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=1000 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 \
    dotnet "$@" -c Release -m:1 -p:RunAnalyzers=false
}

build_harness() {
  if [ ! -x "$program" ] || is_old "$stamp" harness clients nodes workloads chaos judging results reports; then
    echo "building the harness ..."
    quick_dotnet build "$root/harness" -v q --nologo
    touch "$stamp"
  fi
}

# Uses separate directories, so that both builds can run in parallel. A failed build is not retried until the sources
# change.
build_native() {
  is_old "$native/tried" nodes || return 0
  echo "building the nodes with Native AOT, about a minute (set TESTBED_NODE_PROGRAM= to skip) ..."
  mkdir -p "$native"
  rm -f "$native/tried" "$native/testbed-node"
  touch "$native/begun"
  if quick_dotnet publish "$root/nodes/Node" --use-current-runtime -p:PublishAot=true \
    -p:NativeDebugSymbols=false -p:DebugType=none -p:GenerateDocumentationFile=false \
    --artifacts-path "$native/build" -o "$native/built" >"$native/log" 2>&1; then
    mv "$native/built/testbed-node" "$native/"
  else
    echo "the nodes cannot be built with Native AOT, so they run on .NET; see $native/log"
  fi
  mv "$native/begun" "$native/tried"
}

if wants_native "$@"; then
  # Build in parallel with a pipeline, because Ctrl-C stops both of its commands but would not stop a background job.
  build_native >&2 </dev/null | build_harness >&2
  [ ! -x "$native/testbed-node" ] || export TESTBED_NODE_PROGRAM="$native/testbed-node"
else
  build_harness >&2
fi
exec "$program" "$@"
