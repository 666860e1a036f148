#!/bin/sh
# trim.sh NODE_MODULES: removes what a running program never reads: source maps,
# types, documentation, and the browser bundles that TensorFlow.js ships beside the
# one that its package.json names for Node. Takes 60 % of the size away.
set -eu
find "$1" -type f \( -name '*.map' -o -name '*.d.ts' -o -name '*.d.mts' -o -name '*.d.cts' -o -name '*.ts' \
  -o -name '*_test.js' \) -delete
# Licences and notices must be passed on with the code. A package without such a file has its copyright in the README.
find "$1" -type f -iname readme.md | while read -r readme; do
  folder=${readme%/*}
  if [ -f "$folder/package.json" ] && ! ls "$folder" | grep -qiE 'licen[cs]e|copying'; then mv "$readme" "$folder/README"; fi
done
find "$1" -type f \( -name '*.md' -o -name '*.markdown' \) \
  ! -iname '*licen[cs]e*' ! -iname '*notice*' ! -iname 'copying*' -delete
find "$1/@tensorflow" -path '*/dist/*' -type f \( -name '*.es2017*' -o -name '*.fesm*' -o -name '*.min.js' \) -delete
# npm installs the compiler as an optional peer of viem, whose CommonJS copies we never import.
rm -rf "$1/typescript" "$1/@typescript" "$1/.bin/tsc" "$1/viem/_cjs" "$1/ox/_cjs" "$1/viem/trusted-setups"
# Node loads only the CommonJS copies of the AWS SDK.
rm -rf "$1"/@aws-sdk/*/dist-es "$1"/@smithy/*/dist-es
# libvips is started without its libraries for HEIF, JPEG XL and SVG.
rm -f "$1"/wasm-vips/lib/vips-*.wasm
find "$1" -type d \( -name .github -o -name __tests__ -o -name docs \) -prune -exec rm -rf {} +
find "$1" -type d -empty -delete
