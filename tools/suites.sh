# shellcheck shell=bash
# Functions for the scripts that run tests: run checks and test suites, store their
# results, and print a summary.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# reports_of RUN: prints the folder with the results of the last RUN in this checkout
reports_of() { printf '%s\n' "$CACHE/test-reports/$(this_checkout)/$1"; }

# use_node: puts Node 24 on the PATH, and its folder into $bin
use_node() {
  bin=$("$TOOLS/node.sh")
  export PATH=$bin:$PATH
}

# parts COMMAND...: asks the table of parts, see test/parts/main.ts
parts() { node "$REPO/test/parts/main.ts" "$@"; }

# as_step NAME: passes on the output of a run, with NAME before its sum. So only the last
# line of the whole output looks like a sum.
as_step() {
  local line
  while IFS= read -r line || [[ -n $line ]]; do
    case $line in [0-9]*' passed, '*' skipped') line="-- $1: $line" ;; esac
    printf '%s\n' "$line"
  done
}

# begin_run RUN: locks and empties the folder for results, $reports
begin_run() {
  reports=$(reports_of "$1")
  exec 8> "$CACHE/lock/$1-$(this_checkout)"
  lock 8 || die "The run \"$1\" is already going on in this checkout." "Wait until it has finished, or stop it." \
    '0 passed, 1 failed, 0 skipped'
  rm -rf "$reports"
  mkdir -p "$reports"
  : > "$reports/unfinished"
  begun_run=$(date +%s)
  cd "$REPO"
}

# ended NAME VERDICT: stores the result of a check (passed, failed), or that a suite failed
# before its first test (broken)
ended() { printf '%s %s\n' "$2" "$1" >> "$reports/checks"; }

# check NAME COMMAND...: a check that passes or fails as a whole
check() {
  local name=$1 begun
  shift
  begun=$(date +%s)
  printf '\n-- %s\n' "$name"
  if "$@"; then
    ended "$name" passed
    printf -- '-- %s passed (%s)\n' "$name" "$(since "$begun")"
  else
    ended "$name" failed
    printf -- '-- %s failed\n' "$name"
  fi
}

# suite PROJECTS [FILE...]: runs vitest projects in parallel, or only these files of them.
# PROJECTS are separated by spaces.
suite() {
  local begun name=$1 report=$reports/${1%% *}.json projects
  read -ra projects <<< "$name"
  shift
  begun=$(date +%s)
  printf '\n-- %s tests\n' "$name"
  # Tests start many threads and processes, each of which would compile the same sources.
  if NODE_COMPILE_CACHE=$REPO/node_modules/.cache/compiled npx vitest run "$@" "${projects[@]/#/--project=}" --reporter=default --reporter=json --outputFile.json="$report"; then
    printf -- '-- %s tests passed (%s)\n' "$name" "$(since "$begun")"
  else
    node "$TOOLS/test-report.cjs" has-failures "$report" || ended "$name tests" broken
    printf -- '-- %s tests failed (%s)\n' "$name" "$(since "$begun")"
  fi
}

# end_run FOLDER...: prints the failures of these runs, and exits with 1 if there are any
end_run() {
  rm "$reports/unfinished"
  node "$TOOLS/test-report.cjs" slowest "$@"
  printf '\nTook %s.\n' "$(since "$begun_run")"
  node "$TOOLS/test-report.cjs" failures "$@"
}

# sum FOLDER...: prints `N passed, N failed, N skipped` for these runs; one failure if Node
# is missing
sum() { node "$TOOLS/test-report.cjs" sum "$@" 2> /dev/null || echo '0 passed, 1 failed, 0 skipped'; }
