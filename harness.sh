#!/bin/sh
# Starts the harness; builds it first when a source file is newer than the program. Commands that measure get nodes that are
# built with Native AOT, where this machine can do that. With TESTBED_NODE_PROGRAM set, also to nothing, those are left out.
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

# The compilers are .NET programs that live for seconds here: to profile, recompile and collect them as servers would take
# more than half of the time. The analyzers are left to `dotnet build`.
quick_dotnet() {
  DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=1000 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 \
    dotnet "$@" -c Release -m:1 -p:RunAnalyzers=false
}

build_harness() {
  if [ ! -x "$program" ] || is_old "$stamp" harness clients nodes workloads chaos results reports; then
    echo "building the harness ..."
    quick_dotnet build "$root/harness" -v q --nologo
    touch "$stamp"
  fi
}

# In directories of its own, so that it can run beside the other build. One that failed is not tried again with the same sources.
build_native() {
  is_old "$native/tried" nodes || return 0
  echo "building the nodes with Native AOT, about a minute (TESTBED_NODE_PROGRAM= does without) ..."
  mkdir -p "$native"
  rm -f "$native/tried" "$native/testbed-node"
  touch "$native/begun"
  if quick_dotnet publish "$root/nodes/Node" --use-current-runtime -p:PublishAot=true \
    -p:NativeDebugSymbols=false -p:DebugType=none -p:GenerateDocumentationFile=false \
    --artifacts-path "$native/build" -o "$native/built" >"$native/log" 2>&1; then
    mv "$native/built/testbed-node" "$native/"
  else
    echo "the nodes cannot be built with Native AOT, so .NET runs them; why stands in $native/log"
  fi
  mv "$native/begun" "$native/tried"
}

if wants_native "$@"; then
  # Side by side. Ctrl-C ends both parts of a pipeline, but no job in the background.
  build_native >&2 </dev/null | build_harness >&2
  [ ! -x "$native/testbed-node" ] || export TESTBED_NODE_PROGRAM="$native/testbed-node"
else
  build_harness >&2
fi
exec "$program" "$@"
