#!/usr/bin/env bash
# kueue.sh: prints a folder with the controller of Kueue and its manifests, and builds it from Go modules if it is missing.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Not in versions.env, since a change of that file builds everything else again. Also in docs/operations/queues.md.
version=v0.19.2
folder=$CACHE/kueue-$version

build() {
  # Without optimisation, it compiles much faster.
  CGO_ENABLED=0 GOBIN=$folder go install -gcflags 'all=-N -l -dwarf=false' -ldflags '-s -w' "sigs.k8s.io/kueue/cmd/kueue@$version" &&
    ln -sfn "$(go env GOMODCACHE)/sigs.k8s.io/kueue@$version/config/components" "$folder/components"
}

if [[ ! -d $folder/components ]]; then
  command -v go > /dev/null || die "Go is needed to build Kueue." "Install Go, and run this again."
  once kueue patiently "compiling Kueue $version, once" "$CACHE/log/kueue.log" build || die "Kueue could not be built."
fi
printf '%s\n' "$folder"
