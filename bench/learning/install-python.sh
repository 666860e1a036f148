#!/usr/bin/env bash
# install-python.sh PACKAGE VERSION MODULES [REQUIREMENT...]: installs Python packages into a virtual environment in the cache folder, once,
# and prints the path of its python3. MODULES are imported to check that the package works.
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib.sh"

package=$1 version=$2 modules=$3 more=("${@:4}")
home=$CACHE/$package-$version

works() { [[ -x $home/bin/python3 ]] && FLWR_TELEMETRY_ENABLED=0 "$home/bin/python3" -c "import $modules" 2> /dev/null; }

install() {
  [[ -e $home/complete ]] && works && return
  if ! command -v python3 > /dev/null || ! python3 -c 'import venv, ensurepip' 2> /dev/null; then
    die "$package needs python3 with venv and pip, which are not installed." \
      "Install them (Debian: tools/apt.sh python3-venv), then run this again."
  fi
  rm -rf "$home"
  python3 -m venv "$home"
  patiently "fetching $package $version" "$CACHE/log/$package.log" \
    "$home/bin/python3" -m pip install --quiet --only-binary :all: "$package==$version" "${more[@]}" ||
    {
      rm -rf "$home"
      die "$package $version could not be installed with pip: there is no wheel for this Python and machine, or the package index is not reachable." \
        "Use Python 3.11 to 3.13 on Linux, or run the benchmark without it (see --help)."
    }
  works || die "$package $version was installed, but cannot be loaded: $("$home/bin/python3" -c "import $modules" 2>&1 | tail -1)"
  : > "$home/complete"
}

once "$package" install
printf '%s\n' "$home/bin/python3"
