#!/usr/bin/env bash
# Stands in for the SDK in ScratchClone. Each line of tests/list.cs is a test: its tier, CLASS.METHOD and outcome. Tests
# run from the copy that the last build made. "Busy" fails because of the machine, and passes if it is named.
set -fu
words=" $* "
option() { local rest=${words#* "$1" }; echo "${rest%% -*}" | xargs; }

case $1 in
  build) echo "step: build"; [ ! -e tests/Wrong.cs ] && install -D tests/list.cs obj/list; exit ;;
  publish) echo "step: node"; exec install -D "$0" "$(option -o)/testbed-node" ;;
  tool) exec install -D "$0" "$(option --tool-path)/harness" ;;
  run) exit ;;
esac

case $words in
  *--filter-namespace*) tiers=judging ;;
  *tests/Unit*) tiers=unit ;;
  *tests/Simulation*) tiers=simulation ;;
  *--filter-not-trait*) tiers=serial ;;
  *--filter-trait*) tiers=$(option --filter-trait) ;;
  *tests/EndToEnd*) tiers='concurrent docker-lane process-lane serial kubernetes' ;;
  *) tiers=quick ;;
esac
patterns='*'
[[ $words != *--filter-method* ]] || patterns=$(option --filter-method)
is_selected() {
  # shellcheck disable=SC2053 # it is a pattern
  for pattern in $patterns; do [[ $1 != $pattern ]] || return 0; done
  return 1
}

failed=0 succeeded=0
while read -r tier test outcome; do
  [[ $tiers == *$tier* ]] && is_selected "$test" || continue
  echo "test: $test"
  [ -z "$INSTALLED_HARNESS" ] || echo "with the package"
  [ -z "${TESTBED_KUBECONFIG-}" ] || echo "kubeconfig: $test"
  [ "$outcome" != Crash ] || exit 7
  if [ "$outcome/$patterns" = 'Busy/*' ]; then
    printf 'Machine\t1\t%s\t%s\n' "$test" "$(mktemp -d)" >>"$TESTBED_FAILED_RUNS"
    outcome=Fail
  fi
  if [ "$outcome" = Fail ]; then failed=$((failed + 1)); else succeeded=$((succeeded + 1)); fi
  echo "<test name=\"$test\" result=\"$outcome\" time=\"1\" type=\"${test%.*}\" method=\"${test##*.}\">" \
    >>"$(option --results-directory)/report.xunit"
done <obj/list
printf '  failed: %s\n  succeeded: %s\n' "$failed" "$succeeded"
[ "$failed" = 0 ] || exit 2
