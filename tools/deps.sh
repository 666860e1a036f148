#!/usr/bin/env bash
# deps.sh: installs the packages in package-lock.json if node_modules is not up to date.
# deps.sh run: installs only the packages that the program needs without a chain, which takes
# half as long. Does not remove others.
# deps.sh first: installs only those that the fleet of `make up` needs. `deps.sh run` then adds
# the others, and leaves these in place for the running fleet.
# Install scripts are disabled: those of our packages only download files that we do not use.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

cd "$REPO"
purpose=${1:-}
stamp=node_modules/.in-step-with
aside=$REPO/.work/packages
want="$(key "$REPO/package-lock.json" "$REPO/package.json") node $NODE_VERSION"

installed_for() { [[ -f $stamp && $(cat "$stamp") == "$want${1:+ $1}" ]]; }
in_step() { installed_for '' || installed_for "$purpose" || installed_for "${purpose:+run}"; }

# npm_ci PURPOSE: installs into a folder of its own, so that node_modules is never half of one.
npm_ci() {
  rm -rf "$aside"
  mkdir -p "$aside"
  cp .npmrc "$aside"
  # packages have to match the Node that will run them, not the one that runs npm
  local options=(--ignore-scripts --no-audit --no-fund --engine-strict=false --include=dev)
  if ! { node "$TOOLS/addresses.cjs" "$aside" "$1" && (cd "$aside" && npm ci "${options[@]}"); }; then
    echo "again, asking the registry for the address of each package"
    cp package.json package-lock.json "$aside"
    (cd "$aside" && PATH=$("$TOOLS/node.sh"):$PATH npm ci "${options[@]}")
  fi
}

replace_packages() {
  npm_ci "$purpose" && rm -rf node_modules && mv "$aside/node_modules" node_modules
}

add_later_packages() {
  npm_ci later || return
  local from to
  for from in "$aside"/node_modules/* "$aside"/node_modules/@*/*; do
    to=${from#"$aside"/}
    [[ -e $to || ! -e $from ]] || mv "$from" "$to" || return
  done
}

# The installed npm can download run-time packages while Node 24 is being downloaded. For
# development packages it has to be a recent npm, since older ones skip packages that need
# a newer Node.
npm_of_now() {
  [[ -n $purpose ]] && command -v node > /dev/null && command -v npm > /dev/null && at_least 9.0.0 "$(npm --version)"
}

install() {
  in_step && return
  local bin what='npm packages' how=replace_packages
  if npm_of_now; then
    "$TOOLS/node.sh" > /dev/null &
  else
    bin=$("$TOOLS/node.sh")
    export PATH=$bin:$PATH
  fi
  if [[ $purpose == run ]] && installed_for first; then
    what='npm packages for pretrained models, images and buckets' how=add_later_packages
  fi
  if ! node "$TOOLS/in-step.cjs" "${purpose:+run}"; then
    patiently "fetching $what" "$CACHE/log/npm-ci.log" "$how" ||
      die "npm ci failed in $REPO." "If package.json was changed by hand: npm install --package-lock-only"
    rm -rf "$aside"
  fi
  wait
  # A validator that needs one of the later packages waits for as long as this file exists.
  if [[ $purpose == first ]]; then : > node_modules/.incomplete; else rm -f node_modules/.incomplete; fi
  printf '%s\n' "$want${purpose:+ $purpose}" > "$stamp"
}

in_step || once "deps-$(this_checkout)" install
