#!/usr/bin/env bash
# Prints the folder with Mesa's software Vulkan device, the Vulkan loader and vulkaninfo, on
# which the tests run GPU shaders. Installs them from conda-forge into the cache.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Not in versions.env, since a change of that file builds everything else again.
mesa=26.2.3 vulkan=1.4.341.0
home=$CACHE/vulkan-$vulkan-$mesa

# The driver's manifest has an absolute path, so the folder cannot be renamed when it is complete.
install() {
  [[ -e $home/complete ]] && return
  rm -rf "$home"
  micromamba create --yes --prefix "$home" --override-channels --channel conda-forge \
    "mesa-lavapipe==$mesa" "vulkan-tools==$vulkan" "libvulkan-loader==$vulkan" || return
  touch "$home/complete"
  sweep "$home" 'vulkan-*'
}

if [[ ! -e $home/complete ]]; then
  command -v micromamba > /dev/null || die "Mesa's Vulkan device is missing." "Install micromamba, then run this again."
  once vulkan patiently "fetching Mesa's Vulkan device" "$CACHE/log/vulkan.log" install
fi
printf '%s\n' "$home"
