#!/bin/sh
# onnxruntime.sh NODE_MODULES TARGET: moves onnxruntime-node to TARGET, with the library of this
# platform only: 46 of 294 MB. The image murmuration-tensorflow does not get it.
set -eu
mv "$1/onnxruntime-node" "$2"
find "$2/bin" -type f ! -path "*/linux/$(node -p process.arch)/*" -delete
find "$2/bin" -type d -empty -delete
