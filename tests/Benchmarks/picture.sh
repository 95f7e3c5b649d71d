#!/usr/bin/env bash
# Regenerates the README's picture of a report from a real failover, in about a minute. It needs a quiet Linux machine
# with redis-server, Perl and Chromium. HARNESS and CHROMIUM name other programs, and arguments go to the run.
set -euo pipefail
cd "$(dirname "$0")/../.."

results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

# The README's caption describes this run.
"${HARNESS:-./harness.sh}" run --system redis --nodes 3 --durability os --workload d --records 1000 --rate 1000 --duration 24s \
  --fault "kill:leader@4s for 6s" --fault "partition:leader@15s for 4s" --results "$results/runs" "$@"

# The picture shows the verdict and the timeline, without the tables between them.
perl -0pe 's{(<div class="verdict.*?</div>).*?(<figure id="timeline")}{$1$2}s or die "the page has changed\n"' \
  "$results/runs/latest/report/index.html" >"$results/excerpt.html"

options=(--headless --hide-scrollbars --window-size=1100,800 --user-data-dir="$results/browser")
if [ "$(id -u)" = 0 ]; then
  # Chromium refuses to start its sandbox as root.
  options+=(--no-sandbox)
fi

"${CHROMIUM:-chromium}" "${options[@]}" --screenshot="$PWD/docs/images/failover.png" "file://$results/excerpt.html"
