#!/usr/bin/env bash
# Runs the quick tests, which need npm only: types, style, unit tests, and tests on the
# embedded cluster. The last line is `N passed, N failed, N skipped`. The other tests are in
# the parts of test/parts/table.ts.
source "$(dirname "${BASH_SOURCE[0]}")/suites.sh"

begin_run test
trap 'sum "$reports"' EXIT
trap 'exit 130' INT TERM
use_node
"$TOOLS/deps.sh"

# One checker takes a quarter less processor time than the default of four, and leaves a core for all that follows.
check "type check" npx tsc -p tsconfig.json --noEmit --checkers 1 > "$reports/types.log" 2>&1 &
check lint npx biome check .
check "unused code" npx knip
# a third worker uses the time in which fleets wait
VITEST_MAX_WORKERS=3 suite 'unit scenario'
wait
cat "$reports/types.log"
end_run "$reports"
