#!/usr/bin/env bash
# apt.sh PACKAGE...: installs Debian packages. Needs root, or under CI sudo without a password.
# Parallel calls wait for each other.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

install() {
  # RUNLEVEL: do not let the package start a Docker daemon, since docker.sh starts it with its own flags
  local apt=(env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get -y -q -o DPkg::Lock::Timeout=120 -o Dpkg::Use-Pty=0)
  [[ $(id -u) == 0 ]] || apt=(sudo -n "${apt[@]}")
  "${apt[@]}" install --no-install-recommends "$@" && return
  "${apt[@]}" update
  "${apt[@]}" install --no-install-recommends "$@"
}

# On somebody's own machine, a test does not use sudo, even where it could.
may_install() { [[ $(id -u) == 0 ]] || { [[ ${CI:-} == true ]] && sudo -n true 2> /dev/null; }; }

if ! command -v apt-get > /dev/null || ! may_install; then
  say "cannot install $* here: that needs apt-get and root"
  exit 1
fi
once apt patiently "installing $*" "$CACHE/log/apt.log" install "$@"
