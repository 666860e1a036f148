#!/usr/bin/env bash
# Runs several parts of test/parts/table.ts, one after the other, also if one of them fails.
# The last line is `N passed, N failed, N skipped`.
#   test-parts.sh full             all parts that CI does not run
#   test-parts.sh full PART...     these parts
#   test-parts.sh full list        describes the parts, and runs none
#   test-parts.sh changed [BASE]   the parts that the changes since BASE touch
source "$(dirname "${BASH_SOURCE[0]}")/suites.sh"

use_node
case "$*" in
  'full list')
    parts list
    exit
    ;;
  full) names=$(parts names) ;;
  full\ *) names=${*:2} ;;
  changed*) names=$(parts changed "${2:-}") ;;
  *) die "test-parts.sh takes full or changed, not \"$*\"." ;;
esac
# refuse a wrong name before the first part has taken its time
for name in $names; do parts tests "$name" > /dev/null; done

runs=() times=() status=0
trap 'exit 130' INT TERM
for name in $names; do
  printf '\n== part %s\n' "$name"
  begun=$(date +%s) verdict=passed
  "$TOOLS/test-part.sh" "$name" | as_step "part $name" || verdict=failed status=1
  times+=("$(printf '  %-12s%s in %s' "$name" "$verdict" "$(since "$begun")")")
  runs+=("$(reports_of "test-$name")")
done
printf '%s\n' '' ${times[@]+"${times[@]}"}
sum ${runs[@]+"${runs[@]}"}
exit "$status"
