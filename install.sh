#!/bin/sh
# Builds the harness from this directory and installs it as the command `harness`, for the current user or into a directory:
#   ./install.sh [--tool-path DIR]
set -e
root=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
fail() {
  echo "install: $*" >&2
  exit 1
}

case "$#:$1" in
  0:) set -- --global; directory=${DOTNET_CLI_HOME:-$HOME}/.dotnet/tools ;;
  2:--tool-path)
    case $2 in /*) directory=$2 ;; *) directory=$PWD/$2 ;; esac
    set -- --tool-path "$directory"
    ;;
  *) fail "usage: install.sh [--tool-path DIR]" ;;
esac
echo "building the harness and its nodes ..." >&2
"$root/pack.sh" >/dev/null
# Use the SDK selected by the repository's global.json, not by one in the user's current directory.
cd "$root"
# Uninstall first, because dotnet does not downgrade a tool.
dotnet tool uninstall "$@" Testbed.Harness >/dev/null 2>&1 || true
said=$(dotnet tool install "$@" Testbed.Harness --source artifacts/packages 2>&1) || fail "$said"
found=$(command -v harness || true)
if [ "$found" = "$directory/harness" ]; then
  echo "installed; try: harness run --kill 2"
else
  echo "installed; try: $directory/harness run --kill 2"
fi
