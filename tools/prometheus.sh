#!/usr/bin/env bash
# Prints a folder with prometheus and promtool. Uses those on PATH, else unpacks Debian's
# package into the cache. Nothing is installed.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

if command -v prometheus > /dev/null && program=$(command -v promtool); then
  dirname "$program"
  exit
fi
home=$CACHE/prometheus

unpack() {
  [[ -x $home/usr/bin/promtool ]] && return
  local aside=$home.part
  rm -rf "$aside"
  mkdir -p "$aside"
  cd "$aside"
  apt-get download prometheus || { apt-get update && apt-get download prometheus; }
  dpkg-deb -x prometheus_*.deb .
  # Later releases of Debian and Ubuntu have a package of its own for it.
  if [[ ! -x usr/bin/promtool ]]; then
    apt-get download promtool
    dpkg-deb -x promtool_*.deb .
  fi
  rm -rf ./*.deb "$home"
  mv "$aside" "$home"
}

if ! command -v apt-get > /dev/null; then
  die "prometheus and promtool are missing, and only Debian's package can be fetched here." \
    "Install Prometheus 2.42 or newer, then run this again."
fi
once prometheus patiently "fetching Prometheus" "$CACHE/log/prometheus.log" unpack
printf '%s\n' "$home/usr/bin"
