#!/usr/bin/env bash
# deps.sh: installs the packages in package-lock.json if node_modules is not up to date.
# deps.sh run: installs only the packages that the program needs without a chain, which takes
# half as long. Does not remove others.
# Install scripts are disabled: those of our packages only download files that we do not use.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

cd "$REPO"
purpose=${1:-}
stamp=node_modules/.in-step-with
aside=$REPO/.work/packages
want="$(key "$REPO/package-lock.json" "$REPO/package.json") node $NODE_VERSION"

in_step() { [[ -f $stamp && ($(cat "$stamp") == "$want" || $purpose/$(cat "$stamp") == "run/$want run") ]]; }

npm_ci() { # in a folder of its own, so that node_modules is never half of one
  rm -rf "$aside"
  mkdir -p "$aside"
  cp .npmrc "$aside"
  # packages have to match the Node that will run them, not the one that runs npm
  local options=(--ignore-scripts --no-audit --no-fund --engine-strict=false ${purpose:+--omit=dev})
  if ! { node "$TOOLS/addresses.cjs" "$aside" "$purpose" && (cd "$aside" && npm ci "${options[@]}"); }; then
    echo "again, asking the registry for the address of each package"
    cp package.json package-lock.json "$aside"
    (cd "$aside" && npm ci "${options[@]}")
  fi
  rm -rf node_modules
  mv "$aside/node_modules" node_modules
  rm -rf "$aside"
}

# The installed npm can download run-time packages while Node 24 is being downloaded. For
# development packages it has to be a recent npm, since older ones skip packages that need
# a newer Node.
npm_of_now() {
  [[ $purpose == run ]] && command -v node > /dev/null && command -v npm > /dev/null && at_least 9.0.0 "$(npm --version)"
}

install() {
  in_step && return
  local bin
  if npm_of_now; then
    "$TOOLS/node.sh" > /dev/null &
  else
    bin=$("$TOOLS/node.sh")
    export PATH=$bin:$PATH
  fi
  if ! node "$TOOLS/in-step.cjs" "$purpose"; then
    patiently "fetching npm packages" "$CACHE/log/npm-ci.log" npm_ci ||
      die "npm ci failed in $REPO." "If package.json was changed by hand: npm install --package-lock-only"
  fi
  wait
  printf '%s\n' "$want${purpose:+ run}" > "$stamp"
}

in_step || once "deps-$(this_checkout)" install
