#!/usr/bin/env bash
# python-runtimes.sh: installs Keras, ONNX Runtime and the linter ruff into a virtual
# environment in the cache folder, once, and prints the path of its python3. The test of
# `murmur pull --format` needs them.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Keras needs jax for convolutions, also with its backend numpy.
packages=(keras==3.16.0 jax==0.10.2 jaxlib==0.10.2 onnx==1.24.0 onnxruntime==1.32.0 ruff==0.17.8)
home=$CACHE/python-runtimes-$(printf '%s' "${packages[*]}" | "${sha256[@]}" | cut -c1-8)

has_venv() { python3 -c 'import venv, ensurepip' 2> /dev/null; }

install() {
  [[ -e $home/complete && -x $home/bin/python3 ]] && return
  has_venv || "$TOOLS/apt.sh" python3-venv || true
  has_venv || die "Keras and ONNX Runtime need python3 with venv and pip, which are not installed." \
    "Install them (Debian: apt-get install python3-venv), then run this again."
  sweep '' 'python-runtimes-*'
  python3 -m venv "$home"
  patiently "fetching Keras and ONNX Runtime (700 MB unpacked)" "$CACHE/log/python-runtimes.log" \
    "$home/bin/python3" -m pip install --quiet --disable-pip-version-check --no-compile --only-binary :all: "${packages[@]}" ||
    die "${packages[*]} could not be installed with pip: there are no wheels for $(python3 -V) on this machine, or the package index is not reachable." \
      "Use Python 3.11 or newer on Linux, and check the settings of pip."
  : > "$home/complete"
}

once python-runtimes install
printf '%s\n' "$home/bin/python3"
