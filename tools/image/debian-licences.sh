#!/bin/sh
# debian-licences.sh ROOT: adds to ROOT the copyright file of each Debian package from which ROOT has a file.
set -eu
root=$1

# Some base images are made without /usr/share/doc.
restore() (
  cd "$(mktemp -d)"
  [ -n "$(find /var/lib/apt/lists -name '*Packages*' 2> /dev/null)" ] || apt-get update -qq
  apt-get download -qq -o APT::Sandbox::User=root "$1"
  dpkg-deb --fsys-tarfile ./*.deb | tar -x -C / ./usr/share/doc
)

# dpkg knows a file under /lib or under /usr/lib, which are the same folder.
packages=$(find "$root" -type f | sed "s|^$root||; s|^/usr/|/|; p; s|^|/usr|" | xargs dpkg-query --search 2> /dev/null |
  grep -v diversion | sed 's/[:,].*//' | sort -u)
[ -n "$packages" ] || { echo "No file in $root belongs to a Debian package." >&2 && exit 1; }
for package in $packages; do
  folder=/usr/share/doc/$package
  [ -f "$folder/copyright" ] || restore "$package"
  # The folder may be a link to that of another package.
  [ -f "$folder/copyright" ] || restore "$(basename "$(readlink "$folder")")"
  install -D -m 644 "$folder/copyright" "$root$folder/copyright"
done
