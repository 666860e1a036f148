#!/usr/bin/env bash
# get.sh kind|helm|kubectl: prints the path of the program. Uses the one on PATH if it is
# recent enough, else builds it from Go modules.
# get.sh installed: succeeds if all three are on PATH and recent enough. Builds nothing.
# get.sh envtest: prints a folder with kube-apiserver, etcd and kubectl, or
# KUBEBUILDER_ASSETS if that is set.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# on_path NAME MINIMUM VERSION-COMMAND...
on_path() {
  local name=$1 minimum=$2 path version
  shift 2
  path=$(command -v "$name") || return 1
  version=$("$path" "$@" 2> /dev/null | grep -oE 'v[0-9]+\.[0-9]+\.[0-9]+' | head -1) || return 1
  if ! at_least "$minimum" "$version"; then
    command -v go > /dev/null || say "$path is $version, but $name $minimum or newer is needed."
    return 1
  fi
  printf '%s\n' "$path"
}

# as NAME FILE: links FILE under NAME, by which the combined binary selects its program
as() {
  local folder=$CACHE/bin/$1
  mkdir -p "$folder"
  ln -sfn "$2" "$folder/$1"
  printf '%s\n' "$folder/$1"
}

# is_there PROGRAM: succeeds if it is already built
is_there() { [[ -x $("$TOOLS/compile.sh")/$1 ]]; }

# Without an image registry the cluster is built from source, and it is faster to build
# this program together with the rest. Does not start a daemon to check.
from_source() {
  [[ ${CLUSTER:-} != current ]] && docker info > /dev/null 2>&1 && ! "$TOOLS/registry.sh" reachable
}

# built PROGRAM: builds the program if needed and prints its path
built() {
  local folder
  if ! is_there "$1" && from_source; then
    folder=$("$TOOLS/airgap/programs.sh")
  else
    folder=$("$TOOLS/compile.sh" "$1")
  fi
  printf '%s\n' "$folder/$1"
}

# kube VARIANT: uses the complete Kubernetes binary if it exists or will be needed anyway,
# else builds only the requested part.
kube() {
  if is_there kube || { ! is_there "kube-$1" && from_source; }; then built kube; else built "kube-$1"; fi
}

case ${1:-} in
  kind) on_path kind "$KIND_MINIMUM" version || as kind "$(built kind)" ;;
  helm) on_path helm "$HELM_MINIMUM" version || as helm "$(built helm)" ;;
  kubectl) on_path kubectl "$KUBECTL_MINIMUM" version --client || as kubectl "$(kube kubectl)" ;;
  installed)
    on_path kind "$KIND_MINIMUM" version && on_path helm "$HELM_MINIMUM" version &&
      on_path kubectl "$KUBECTL_MINIMUM" version --client
    ;;
  envtest)
    if [[ -x ${KUBEBUILDER_ASSETS:-}/kube-apiserver && -x $KUBEBUILDER_ASSETS/etcd ]]; then
      printf '%s\n' "$KUBEBUILDER_ASSETS"
      exit
    fi
    program=$(kube envtest)
    mkdir -p "$CACHE/bin/envtest"
    for name in kube-apiserver etcd kubectl; do ln -sfn "$program" "$CACHE/bin/envtest/$name"; done
    printf '%s\n' "$CACHE/bin/envtest"
    ;;
  *) die "usage: tools/get.sh kind|helm|kubectl|installed|envtest" ;;
esac
