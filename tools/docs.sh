#!/usr/bin/env bash
# docs.sh: builds the manual as a static site in site/dist.
# docs.sh serve [PORT]: shows that site on 127.0.0.1, after building it if there is none.
# The generator is installed into site/node_modules, which only this script needs.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

folder=$REPO/site
stamp=$folder/node_modules/.in-step-with
want=$(key "$folder/package-lock.json" "$folder/package.json")

install() {
  [[ -f $stamp && $(cat "$stamp") == "$want" ]] && return
  patiently "fetching VitePress" "$CACHE/log/site-npm-ci.log" npm ci --include=dev ||
    die "npm ci failed in $folder." "If its package.json was changed by hand: npm install --package-lock-only"
  printf '%s\n' "$want" > "$stamp"
}

build() {
  install
  patiently "building the site" "$CACHE/log/site-$(this_checkout).log" node main.js build
}

bin=$("$TOOLS/node.sh")
export PATH=$bin:$PATH
cd "$folder"

case ${1:-} in
  '')
    once "site-$(this_checkout)" build
    echo "The site is in site/dist. To read it, run: tools/docs.sh serve"
    ;;
  serve)
    [[ ${2:-0} =~ ^[0-9]+$ ]] || die "The port has to be a number, not $2."
    if [[ -d dist ]]; then once "site-$(this_checkout)" install; else once "site-$(this_checkout)" build; fi
    exec node main.js serve "${2:-4173}"
    ;;
  *) die "docs.sh takes serve or nothing, not $1." ;;
esac
