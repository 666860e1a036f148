#!/usr/bin/env bash
# up.sh up|down: installs Node and npm packages, then runs `murmur up` or `murmur down`. If
# a kind cluster will be created, it starts downloading and building in the background.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

MURMURATION_SINCE=$(date +%s)
export MURMURATION_SINCE
if [[ $1 == up ]]; then "$TOOLS/ahead.sh" > "$CACHE/log/ahead.log" 2>&1 < /dev/null & fi

# The sample fleet needs only half of the packages. An existing cluster may have other Models.
purpose=run
if [[ $* == up && ${CLUSTER:-} != current && ! -e $CACHE/embedded-murmuration &&
  ! -e ${MURMURATION_CACHE:-$HOME/.local/share/murmuration}/embedded-murmuration ]]; then purpose=first; fi
"$TOOLS/deps.sh" "$purpose"
bin=$("$TOOLS/node.sh")
export PATH=$bin:$PATH
if [[ $purpose == run ]]; then exec node "$REPO/src/cli/main.ts" "$@"; fi

# The other half is installed while the fleet starts. Like the fleet, this job survives Ctrl-C, since it has a process group of its own.
set -m
nice -n 5 "$TOOLS/deps.sh" run > /dev/null 2>&1 < /dev/null &
set +m
node "$REPO/src/cli/main.ts" "$@"
# This waits for the job and shows its progress. If the job has failed, it tries again and reports why.
"$TOOLS/deps.sh" run
