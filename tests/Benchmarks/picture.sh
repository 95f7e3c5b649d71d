#!/usr/bin/env bash
# Regenerates the README's picture of a report from real failovers, in about a minute. It needs a quiet Linux machine
# with redis-server and Chromium. HARNESS and CHROMIUM name other programs, and arguments go to the run.
set -euo pipefail
cd "$(dirname "$0")/../.."

results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

# The README's caption describes this run. It loses writes, and so exits with 1.
"${HARNESS:-./harness.sh}" run --system redis --nodes 3 --durability os --failovers 2 --failover-by partition --rate 500 --results "$results/runs" "$@" \
  || [ $? = 1 ]

options=(--headless --hide-scrollbars --window-size=1100,805 --user-data-dir="$results/browser")
if [ "$(id -u)" = 0 ]; then
  # Chromium refuses to start its sandbox as root.
  options+=(--no-sandbox)
fi

"${CHROMIUM:-chromium}" "${options[@]}" --screenshot="$PWD/docs/images/failover.png" "file://$results/runs/latest/report/index.html"
