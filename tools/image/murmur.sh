#!/bin/sh
# The command `murmur` of the images. With `exec`, Node is the process that gets the signals.

# A signer runs beside each validator, and mostly waits. From the bundle it loads only what it
# uses, and without V8's compilers and Node's snapshot it needs less memory still.
if [ "${1:-}" = signer ]; then
  exec node --no-opt --no-maglev --no-sparkplug --no-node-snapshot --optimize-for-size /app/bundle/main.js "$@"
fi
exec node /app/dist/cli/main.js "$@"
