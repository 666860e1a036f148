#!/usr/bin/env bash
# python.sh [numpy|flower|oldest-flower|torch|trl|opacus|lightning|nvflare|ray|trackers|inference-clients|model-servers]: installs a Python for the tests of python/
# into the cache folder, once, and prints the path of its python3. All have NumPy. The
# default, numpy, also has ruff and mypy.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

kind=${1:-numpy}
from_conda=''
# Another Python, whose packages this one has too.
base=''
case $kind in
  numpy) packages=(numpy==2.4.6 pytest==9.2.0 safetensors==0.8.0 ruff==0.17.8 mypy==2.5.0) ;;
  flower) packages=(numpy==2.4.6 pytest==9.2.0 flwr==1.42.0 scikit-learn==1.9.1) ;;
  oldest-flower) packages=(numpy==2.4.6 pytest==9.2.0 flwr==1.22.0) ;;
  ray) packages=(numpy==2.4.6 'flwr[simulation]==1.42.0') ;;
  trackers) packages=(numpy==2.4.6 tensorboard==2.22.0 mlflow-skinny==3.19.0 sqlalchemy==2.1.11 alembic==1.21.0) ;;
  inference-clients) packages=('tritonclient[http]==2.76.0' kserve==0.21.0) ;;
  nvflare) packages=(numpy==2.4.6 pytest==9.2.0 nvflare==2.9.0) ;;
  torch)
    packages=(pytest==9.2.0 transformers==5.27.1 accelerate==1.16.0)
    # The wheels of PyTorch on PyPI bring gigabytes of CUDA.
    from_conda='python=3.12 pip numpy==2.5.4 pytorch=2.13.0=cpu_generic*'
    ;;
  trl)
    packages=(trl==1.20.0 peft==0.22.0 datasets==5.2.0)
    base=$("$TOOLS/python.sh" torch)
    ;;
  opacus)
    packages=(opacus==1.6.0)
    base=$("$TOOLS/python.sh" torch)
    ;;
  model-servers)
    packages=(kserve==0.21.0 litserve==0.2.19)
    base=$("$TOOLS/python.sh" torch)
    ;;
  lightning)
    packages=(pytest==9.2.0 transformers==5.27.1 lightning==2.6.6 loralib==0.1.2 peft==0.22.0 timm==1.0.32 torchao==0.18.0)
    # timm needs torchvision, whose wheel would bring CUDA too.
    from_conda='python=3.12 pip numpy==2.5.4 pytorch=2.13.0=cpu_generic* torchvision=*=cpu*'
    ;;
  *) die "There is no Python \"$kind\". Choose numpy, flower, oldest-flower, torch, trl, opacus, lightning, nvflare, ray, trackers, inference-clients or model-servers." ;;
esac
home=$CACHE/python-$kind-$(printf '%s' "${packages[*]}$from_conda$base" | "${sha256[@]}" | cut -c1-8)
log=$CACHE/log/python-$kind.log

has_venv() { python3 -c 'import venv, ensurepip' 2> /dev/null; }

create_venv() {
  has_venv || "$TOOLS/apt.sh" python3-venv || true
  has_venv || die "The tests of python/ need python3 with venv and pip, which are not installed." \
    "Install them (Debian: apt-get install python3-venv), then run this again."
  python3 -m venv "$home"
}

create_with_micromamba() {
  command -v micromamba > /dev/null || die "PyTorch is missing." "Install micromamba, then run this again."
  local specs
  read -ra specs <<< "$from_conda"
  patiently "fetching $from_conda" "$log" \
    micromamba create --yes --no-pyc --prefix "$home" --override-channels --channel conda-forge "${specs[@]}"
}

install() {
  [[ -e $home/complete && -x $home/bin/python3 ]] && return
  sweep '' "python-$kind-*"
  if [[ -n $from_conda ]]; then
    create_with_micromamba
  elif [[ -n $base ]]; then
    "$base" -m venv --system-site-packages "$home"
  else
    create_venv
  fi
  patiently "fetching ${packages[*]}" "$log" \
    "$home/bin/python3" -m pip install --quiet --disable-pip-version-check --no-compile --only-binary :all: "${packages[@]}" ||
    die "${packages[*]} could not be installed with pip: there are no wheels for $("$home/bin/python3" -V) on this machine, or the package index is not reachable." \
      "Use Python 3.11 or newer, and check the settings of pip."
  : > "$home/complete"
}

once "python-$kind" install
printf '%s\n' "$home/bin/python3"
