#!/usr/bin/env bash
# Prints the path of `weed`, the S3-compatible store of the tests. Installs SeaweedFS from
# conda-forge into the cache.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Not in versions.env, since a change of that file builds everything else again.
version=4.18
home=$CACHE/seaweedfs-$version

install() {
  [[ -x $home/bin/weed ]] && return
  rm -rf "$home" "$home.part"
  micromamba create --yes --prefix "$home.part" --override-channels --channel conda-forge "seaweedfs==$version"
  mv "$home.part" "$home"
  sweep "$home" 'seaweedfs-*'
}

if [[ ! -x $home/bin/weed ]]; then
  command -v micromamba > /dev/null || die "SeaweedFS is missing." "Install micromamba, then run this again."
  once seaweedfs patiently "fetching SeaweedFS" "$CACHE/log/seaweedfs.log" install
fi
printf '%s\n' "$home/bin/weed"
