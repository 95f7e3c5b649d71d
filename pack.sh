#!/bin/sh
# Builds the release files in artifacts/packages: the packages for `dotnet tool install`, the library package and, with
# --archives, self-contained archives that do not need .NET.
#   ./pack.sh [--archives] [PLATFORM ...]
# PLATFORM is linux-x64 or linux-arm64 (Native AOT nodes), or "any" (portable nodes, plus a ReadyToRun build for this
# machine). The default is this machine's platform.
set -e
root=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
packages=$root/artifacts/packages
programs=$root/artifacts/programs
log=$root/artifacts/pack.log

fail() {
  echo "pack: $*" >&2
  exit 1
}

# Runs a build quietly, and prints the first errors if it fails.
quiet() {
  "$@" >"$log" 2>&1 && return 0
  grep -E '(error|warning) [A-Z]+[0-9]+' "$log" | sed 's/ \[.*//' | sort -u | head -n 5 >&2
  fail "'$*' failed; the full output is in $log"
}

# Prints this machine's platform. Alpine counts as "any", because .NET compiles for musl only on musl.
here() {
  case "$(uname -s) $(uname -m) $(ldd --version 2>&1)" in
    *musl*) echo any ;;
    "Linux x86_64 "*) echo linux-x64 ;;
    "Linux aarch64 "*) echo linux-arm64 ;;
    *) echo any ;;
  esac
}

# Prints the first of the given commands that is installed.
first() {
  for command; do
    command -v "$command" && return 0
  done
  return 1
}

# Builds the node and the link proxy for a platform with Native AOT.
compile() {
  cross=
  if [ "$1" != "$(here)" ]; then
    triple=$(echo "$1" | sed -e 's/linux-x64/x86_64-linux-gnu/' -e 's/linux-arm64/aarch64-linux-gnu/')
    clang=$(first clang clang-19 clang-18 clang-17 clang-16 clang-15 clang-14) && first "$triple-gcc" >/dev/null ||
      fail "$1 needs clang and $triple-gcc here (Debian: apt-get install clang gcc-$(echo "$triple" | tr _ -))"
    cross="-p:CppCompilerAndLinker=$clang -p:ObjCopyName=$triple-objcopy"
  fi
  for program in node:nodes/Node:testbed-node linkd:chaos/Links:testbed-linkd; do
    directory=${program%%:*}; name=${program##*:}; project=${program#*:}; project=${project%:*}
    # shellcheck disable=SC2086 # no option contains a space
    quiet dotnet publish "$root/$project" -c Release -r "$1" -p:PublishAot=true -p:NativeDebugSymbols=false $cross \
      -o "$work/$1/$directory"
    mkdir -p "$programs/$1/$directory"
    cp -f "$work/$1/$directory/$name" "$programs/$1/$directory/"
  done
}

archives=
if [ "$1" = --archives ]; then
  archives=yes
  shift
fi
if [ $# -eq 0 ]; then
  set -- "$(here)"
  if [ "$1" != any ] && ! first clang gcc >/dev/null; then
    echo "pack: gcc and clang are missing, so the nodes are built with ReadyToRun instead of Native AOT" >&2
    set -- any
  fi
fi
for platform; do
  case "$platform" in
    linux-x64 | linux-arm64 | any) ;;
    *) fail "there is no platform '$platform'; choose from linux-x64, linux-arm64 and any" ;;
  esac
done

cd "$root"
dotnet --version >/dev/null 2>&1 || {
  others=$(dotnet --list-sdks 2>/dev/null | cut -d' ' -f1 | paste -sd' ' -)
  fail "the .NET 11 SDK is missing${others:+ (installed: $others)}: https://dotnet.microsoft.com/download"
}
# Give each build its own version, because NuGet treats packages with the same version as identical.
HarnessBuild=$(date +%s)
export HarnessBuild
mkdir -p "$packages"
rm -f "$packages"/Testbed.*.nupkg "$packages"/testbed-*.tar.gz
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
parts=
for platform; do
  parts="$parts${parts:+;}$platform"
  if [ "$platform" = any ]; then
    quiet dotnet pack harness -c Release -p:HarnessPart=any -p:PublishDir="$work/any/" -o "$packages"
    continue
  fi
  compile "$platform"
  quiet dotnet pack harness -c Release -r "$platform" -p:HarnessPrograms="$programs/$platform" \
    -p:PublishDir="$work/$platform/tool/" -o "$packages"
  if [ -n "$archives" ]; then
    # The archive unpacks to just one directory and a link to the command.
    name=testbed-$platform
    quiet dotnet publish harness -c Release -r "$platform" --self-contained -p:HarnessPrograms="$programs/$platform" \
      -o "$work/archive/$name"
    ln -s "$name/harness" "$work/archive/harness"
    tar -C "$work/archive" --owner=0 --group=0 --mode=a+rX -czf "$packages/$name.tar.gz" harness "$name"
    rm -rf "$work/archive"
  fi
done
export HarnessParts="$parts"
quiet dotnet pack harness -c Release --no-build -o "$packages"
quiet dotnet pack harness/Library -c Release -o "$packages"
du -h "$packages"/*
