#!/bin/sh
# Starts the harness, and builds it first if a source file has changed.
#   ./harness.sh [--native] [COMMAND ...]
# For comparisons, for a run that names a built-in store, and with --native, it also builds the nodes with Native AOT if
# this machine can. Other nodes would JIT-compile at every fault and restart. Any other run uses native nodes if they
# are up to date, but does not wait for them. Set TESTBED_NODE_PROGRAM, even to an empty value, to skip all that.
set -e
root=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
program=$root/harness/bin/Release/net11.0/harness
stamp=$program.dll
native=$root/artifacts/native
log=$root/artifacts/build.log
# A pipeline hides the exit code of the build, so this file remains if the build fails.
unfinished=$root/artifacts/build.unfinished
sources='harness clients nodes workloads chaos judging results evaluation reports'
began=$(date +%s)

# is_old STAMP DIR...
is_old() (
  cd "$root"
  since=$1
  shift
  [ ! -f "$since" ] || [ -n "$(
    find "$@" \( -name bin -o -name obj -o -path results/runs \) -prune -o -type f \
      \( -name '*.cs' -o -name '*.csproj' -o -name '*.targets' -o -name '*.proto' -o -path '*/Stores/*.json' -o -name 'workload?' \) \
      -newer "$since" -print | head -n 1
    find . -maxdepth 1 \( -name 'Directory.*' -o -name global.json \) -newer "$since" -print
  )" ]
)

can_build_native() {
  [ -z "${TESTBED_NODE_PROGRAM+set}" ] && [ "$(uname -s)" = Linux ] && { command -v clang || command -v gcc; } >/dev/null
}

names_built_in_store() { printf '%s\n' " $* " | grep -Eq ' --(system|strategy)[ =](raft|ecc) '; }

# Prints what a command does about native nodes: "build" them, "reuse" existing ones, or "ignore" them.
native_policy() {
  case " $* " in
    *" --help "* | *" -h "* | *" --dry-run "*) echo ignore ;;
    " compare "[!-]*) echo ignore ;; # Finished runs need no nodes.
    " compare "* | " find-rate "*) echo build ;;
    " run "*) if names_built_in_store "$@"; then echo build; else echo reuse; fi ;;
    *) echo ignore ;;
  esac
}

# The compilers are .NET programs that run for only seconds here. PGO, recompilation and server GC would take more than
# half of that time. Analyzers and the analysis of null references run only in a normal `dotnet build`.
# quick_dotnet NICENESS ARGUMENT...
quick_dotnet() {
  niceness=$1
  shift
  DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=1000 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 \
    nice -n "$niceness" dotnet "$@" -c Release -nodeReuse:false -v m -tl:off --nologo -p:RunAnalyzers=false \
    -p:EnableNETAnalyzers=false -p:EnforceCodeStyleInBuild=false -p:GenerateDocumentationFile=false \
    -p:Features=run-nullable-analysis=never
}

progress() { printf '%4d s  %s\n' $(($(date +%s) - began)) "$1" >&2; }

# build_harness NICENESS MSBUILD-OPTION
# Prints a line on standard output as soon as the node's assemblies are up to date.
# shellcheck disable=SC2086 # no name in $sources contains a space
build_harness() {
  if [ -x "$program" ] && ! is_old "$stamp" $sources; then
    echo ready
    return
  fi
  progress "restoring packages and building the harness; a first build takes about 75 s on two idle CPUs"
  mkdir -p "$root/artifacts"
  touch "$unfinished"
  total=$(cd "$root" && find $sources \( -name Library -o -path results/runs \) -prune -o -name '*.csproj' -print | wc -l)
  count=0
  { quick_dotnet "$1" build "$root/harness" "$2" && touch "$stamp" && rm -f "$unfinished"; } | tee "$log" |
    while read -r project arrow _; do
      [ "$arrow" = '->' ] || continue
      count=$((count + 1))
      progress "built $count of $((total)): ${project#Testbed.}"
      [ "$project" != Testbed.Node ] || echo ready
    done
}

# Links the assemblies that the harness's build has compiled. A failed build is not retried until the sources change.
build_native() {
  is_old "$native/tried" nodes || return 0
  progress "compiling the node with Native AOT, about a minute on two CPUs (set TESTBED_NODE_PROGRAM= to skip)"
  mkdir -p "$native"
  rm -f "$native/tried" "$native/testbed-node"
  touch "$native/begun"
  if quick_dotnet 0 publish "$root/nodes/Node" -m:1 -p:PublishAot=true -p:BuildProjectReferences=false \
    -p:RestoreSeparately=true -p:NativeDebugSymbols=false -p:DebugType=none -o "$native/built" >"$native/log" 2>&1 &&
    mv "$native/built/testbed-node" "$native/"; then
    progress "built the native node"
  else
    echo "the nodes cannot be built with Native AOT, so they run on .NET; see $native/log" >&2
  fi
  mv "$native/begun" "$native/tried"
}

policy=$(native_policy "$@")
if [ "${1-}" = --native ]; then
  shift
  if ! can_build_native; then
    echo "--native needs Linux with gcc or clang, and TESTBED_NODE_PROGRAM must not be set" >&2
    exit 64
  fi
  policy=build
  [ -x "$native/testbed-node" ] || rm -f "$native/tried"
  [ $# -gt 0 ] || set -- --version
fi
can_build_native || policy=ignore

rm -f "$unfinished"
if [ "$policy" = build ]; then
  # Build in parallel with a pipeline, because Ctrl-C stops both of its commands but would not stop a background job.
  # Native AOT takes longest and often uses only one CPU, so the harness's build yields to it.
  build_harness 10 -m:1 </dev/null | while read -r _; do build_native </dev/null; done
else
  build_harness 0 -m </dev/null >/dev/null
fi
if [ -f "$unfinished" ]; then
  awk '/error/ && !seen[$0]++' "$log" >&2
  echo "the harness could not be built; see $log" >&2
  exit 1
fi
if [ "$policy" != ignore ]; then
  if is_old "$native/tried" nodes; then
    # Only the harness knows whether the run starts built-in nodes, so it gives the advice.
    export HARNESS_SH_OFFERS_NATIVE=1
  elif [ -x "$native/testbed-node" ]; then
    export TESTBED_NODE_PROGRAM="$native/testbed-node"
  fi
fi
exec "$program" "$@"
