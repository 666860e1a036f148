#!/usr/bin/env bash
# runner.sh: prepares a runner of GitHub for `make test-cluster` and `make test-full`. It installs
# micromamba with the runner's Miniconda, and puts it on the PATH of the later steps. Tests install
# their Debian packages themselves, with apt.sh.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Not in versions.env, since a change of that file builds everything else again.
version=2.9.0
home=$CACHE/micromamba-$version

[[ -n ${GITHUB_PATH:-} && -x ${CONDA:-}/bin/conda ]] ||
  die "This is not a runner of GitHub with Miniconda: GITHUB_PATH or \$CONDA/bin/conda is missing." \
    "On other machines, install micromamba yourself."

# prometheus.sh downloads a package without root, and the lists of a runner are as old as its image.
patiently "updating the lists of packages" "$CACHE/log/apt.log" sudo -n apt-get -q update
patiently "fetching micromamba $version" "$CACHE/log/micromamba.log" \
  "$CONDA/bin/conda" create --yes --prefix "$home" --override-channels --channel conda-forge "micromamba==$version"
# Only this program, since the packages that it comes with would hide those of the runner.
mkdir -p "$CACHE/bin/micromamba"
ln -sfn "$home/bin/micromamba" "$CACHE/bin/micromamba/micromamba"
printf '%s\n' "$CACHE/bin/micromamba" >> "$GITHUB_PATH"
