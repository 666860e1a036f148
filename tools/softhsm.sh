#!/usr/bin/env bash
# softhsm.sh: installs what the test of stake keys on PKCS #11 devices needs: SoftHSM, a
# device in software, and the npm package pkcs11js, which is compiled. Prints the folder
# with the package.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Not in versions.env, since a change of that file builds everything else again. Also in docs/operations/keys.md.
version=2.1.7
folder=$CACHE/pkcs11js-$version

build() {
  mkdir -p "$folder"
  echo '{"private": true, "allowScripts": {"pkcs11js": true}}' > "$folder/package.json"
  # Below `npx`, the settings of this repository hold, which forbid scripts.
  PATH="$("$TOOLS/node.sh"):$PATH" npm install --prefix "$folder" --no-audit --no-fund --ignore-scripts=false \
    "pkcs11js@$version"
}

command -v softhsm2-util > /dev/null || "$TOOLS/apt.sh" softhsm2
if [[ ! -e $folder/node_modules/pkcs11js/build/Release/pkcs11.node ]]; then
  once pkcs11js patiently "compiling pkcs11js" "$CACHE/log/pkcs11js.log" build
fi
echo "$folder"
