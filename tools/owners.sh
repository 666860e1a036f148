# shellcheck shell=bash
# For the demos in which several owners have an embedded cluster each. The script sets `demo`, the name of its target of make,
# and the array `owners`. Its files are in $files, which becomes the working folder.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

manifests=$REPO/manifests/$demo
files=$CACHE/$demo
start=$(date +%s)

# prepare [run]: installs Node and the packages; see deps.sh
prepare() {
  unset CLUSTER IMAGE
  "$TOOLS/deps.sh" "$@"
  PATH=$("$TOOLS/node.sh"):$PATH
  mkdir -p "$files"
  cd "$files"
}

murmur() { node --disable-warning=ExperimentalWarning "$REPO/src/cli/main.ts" "$@"; }

# in_cluster OWNER WORDS...: runs murmur in the cluster of an owner
in_cluster() { KUBECONFIG=$CACHE/kubeconfig-$demo-$1 murmur "${@:2}"; }

# as OWNER WORDS...: also shows the command. Its output goes to OWNER.log, and is shown if it fails.
as() {
  local words=${*:2}
  say "  $1\$ murmur ${words//"$REPO/"/}"
  in_cluster "$@" > "$1.log" 2>&1 < /dev/null ||
    die "$(tail -n 25 "$1.log")" "This failed for $1. To try again: make $demo. To remove everything: make down"
}

# each FUNCTION [OWNER...]: calls it for these owners at once, by default for all
each() {
  local call=$1 owner pid pids=() status=0
  shift
  (($# > 0)) || set -- "${owners[@]}"
  for owner in "$@"; do
    "$call" "$owner" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || status=$?; done
  return "$status"
}

step() { say "$1 ($(since "$start"))"; }

# sign OWNER, join OWNER: for the first agreement, which is in the file $agreement
sign() { as "$1" network sign "$agreement" --yes --out "signed-$1.json"; }
join() {
  local owner copies=()
  for owner in "${owners[@]}"; do copies+=("signed-$owner.json"); done
  as "$1" network join "${copies[@]}"
}

# The owners of a demo and their rows are made up.
remove() { as "$1" down --cluster embedded --name "$demo-$1" --yes; }

# down: removes the clusters and the files, if there are any
down() {
  [[ -d $files && ${CLUSTER:-} != current ]] || return 0
  prepare run
  say "Removing the clusters of make $demo"
  each remove
  if [[ -d $CACHE/chain-$demo ]]; then murmur chain stop --name "$demo"; fi
  cd "$CACHE"
  rm -rf "$files"
}
