#!/usr/bin/env bash
# Prints a folder with the programs that the rehearsal of a release needs: `docker-registry`, and `docker-buildx` unless
# Docker has that plugin. Needs no root.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Not in versions.env, since a change of that file builds everything else again.
buildx_version=0.34.1
home=$CACHE/rehearsal-$buildx_version

# The package is only unpacked: its installation would start a registry that listens on all addresses.
fetch_registry() {
  cd "$home/part" && apt-get download docker-registry && dpkg-deb --extract docker-registry_*.deb . && mv usr/bin/docker-registry "$home"
}

fetch_buildx() {
  micromamba create --yes --no-deps --prefix "$home/part/conda" --override-channels --channel conda-forge "docker-buildx==$buildx_version" &&
    mv "$(find "$home/part/conda" -type f -perm -u+x -name docker-buildx | head -1)" "$home"
}

install() {
  rm -rf "$home/part"
  mkdir -p "$home/part"
  if command -v docker-registry > /dev/null; then ln -sfn "$(command -v docker-registry)" "$home/docker-registry"; fi
  [[ -x $home/docker-registry ]] || patiently "fetching docker-registry" "$CACHE/log/docker-registry.log" fetch_registry ||
    die "The package docker-registry could not be fetched." "Run apt-get update, or put the registry of CNCF Distribution on the PATH as docker-registry."
  [[ -x $home/docker-buildx ]] || docker buildx version > /dev/null 2>&1 ||
    patiently "fetching buildx" "$CACHE/log/docker-buildx.log" fetch_buildx ||
    die "Docker has no plugin buildx." "Install it, or micromamba, then run this again."
  rm -rf "$home/part"
}

once rehearsal install
printf '%s\n' "$home"
