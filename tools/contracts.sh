#!/usr/bin/env bash
# Checks the contracts: format, lint, generated files and tests. The last line is
# `N passed, N failed, N skipped`. FOUNDRY_PROFILE=full fuzzes for longer.
#   contracts.sh generate    formats them, and writes src/market/chain/compiled and the test vectors
#   contracts.sh forge ...   runs Forge in contracts/
#   contracts.sh anvil       prints the path of Anvil
# The tools are installed into contracts/node_modules, which only this script needs.
source "$(dirname "${BASH_SOURCE[0]}")/suites.sh"

folder=$REPO/contracts
stamp=$folder/node_modules/.in-step-with
want=$(key "$folder/package-lock.json" "$folder/package.json")

in_step() { [[ -f $stamp && $(cat "$stamp") == "$want" ]]; }

install() {
  in_step && return
  cd "$folder"
  patiently "fetching Forge, Anvil, solc and OpenZeppelin" "$CACHE/log/contracts-npm-ci.log" \
    npm ci --ignore-scripts --no-audit --no-fund ||
    die "npm ci failed in $folder." "If its package.json was changed by hand: npm install --package-lock-only"
  printf '%s\n' "$want" > "$stamp"
}

# program NAME: prints the path of a program of Foundry, from the package for this machine
program() {
  local path
  for path in "$folder/node_modules/@foundry-rs/$1"-*/bin/"$1"; do
    [[ -f $path ]] || die "npm has no $1 for $(uname -sm)." "Use Linux or macOS, on amd64 or arm64."
    [[ -x $path ]] || chmod +x "$path"
    printf '%s\n' "$path"
    return
  done
}

forge() { (cd "$folder" && "$(program forge)" "$@"); }

# In a cache of its own: it compiles no code, and the tests would take that for an empty suite.
forge_lint() { FOUNDRY_OUT=out/lint FOUNDRY_CACHE_PATH=cache/lint forge lint --deny warnings src; }

# Stores the result of each test. Forge lists failures twice.
forge_tests() {
  local status=0 verdict name
  forge test | tee "$reports/forge.log" || status=$?
  sed -nE '/^Failing tests:/q; s/^\[PASS\] ([A-Za-z_]+)\(.*/passed \1/p; s/^\[FAIL.*\] (test[A-Za-z_]+)\(.*/failed \1/p' \
    "$reports/forge.log" | while read -r verdict name; do ended "$name" "$verdict"; done
  ((status == 0)) && grep -q '^\[PASS\]' "$reports/forge.log"
}

all_checks() {
  "$TOOLS/deps.sh"
  # beside the tests, which take about as long
  {
    check "format of the contracts" forge fmt --check
    check "lint of the contracts" forge_lint
    check "test vectors of the contracts" node "$folder/scripts/vectors.ts" --check
    check "compiled contracts" node "$folder/scripts/compile.ts" --check
  } > "$reports/checks.log" 2>&1 &
  check "tests of the contracts" forge_tests
  wait
  cat "$reports/checks.log"
  end_run "$reports"
}

if (($# == 0)); then
  begin_run contracts
  trap 'sum "$reports"' EXIT
  trap 'exit 130' INT TERM
fi
use_node
in_step || once "contracts-deps-$(this_checkout)" install

case ${1:-} in
  '') all_checks ;;
  generate)
    "$TOOLS/deps.sh"
    forge fmt
    node "$folder/scripts/compile.ts"
    node "$folder/scripts/vectors.ts"
    ;;
  forge) "$@" ;;
  anvil) program anvil ;;
  *) die "contracts.sh takes generate, forge, anvil or nothing, not $1." ;;
esac
