# shellcheck shell=bash
# Functions for the scripts in this folder: paths, progress and error messages, and locks
# so that parallel scripts build things only once.
# All scripts that `make up`, `make down` and `make test` can reach have to work with bash 3.2
# and the commands of macOS. test/unit/workflows/portable.test.ts finds and checks them.
set -euo pipefail

TOOLS=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
REPO=$(dirname "$TOOLS")
CACHE=${MURMURATION_CACHE:-$HOME/.cache/murmuration}
mkdir -p "$CACHE/bin" "$CACHE/log" "$CACHE/lock" "$CACHE/progress"
export TOOLS REPO CACHE
# shellcheck source=versions.env
source "$TOOLS/versions.env"

# say TEXT: prints a line of progress to stderr, since stdout is for results, and to the
# progress file of the current build, which waiting scripts read.
say() {
  printf '%s\n' "$*" >&2
  if [[ -n ${PROGRESS_FILE:-} ]]; then printf '%s\n' "$*" > "$PROGRESS_FILE"; fi
}

# die WHAT WHY FIX
die() {
  printf '%s\n' "$@" >&2
  exit 1
}

# since SECONDS: "58 s" or "4 min 12 s"
since() {
  local seconds=$(($(date +%s) - $1))
  if ((seconds < 60)); then printf '%d s' "$seconds"; else printf '%d min %d s' $((seconds / 60)) $((seconds % 60)); fi
}

# patiently WHAT LOG COMMAND...: runs a long command with its output in LOG, reports every
# 10 s how long it has been running, and shows the end of LOG if it fails.
patiently() {
  local what=$1 log=$2 start status=0 pid
  shift 2
  start=$(date +%s)
  say "$what"
  "$@" > "$log" 2>&1 &
  pid=$!
  while kill -0 "$pid" 2> /dev/null; do
    sleep 0.2
    if ((($(date +%s) - start) / 10 > ${said:-0})); then
      local said=$((($(date +%s) - start) / 10))
      say "$what ($(since "$start"))"
    fi
  done
  wait "$pid" || status=$?
  if ((status != 0)); then
    tail -n 25 "$log" >&2
    say "failed: $what (exit code $status, after $(since "$start")). Log: $log"
  fi
  return "$status"
}

# lock DESCRIPTOR: locks an open file until the descriptor is closed, or fails immediately
# if it is locked. Uses perl on macOS, which has no flock.
lock() {
  if command -v flock > /dev/null; then
    flock -n "$1"
  else
    perl -e 'use Fcntl ":flock"; open(my $file, ">&=", shift) or die $!; exit !flock($file, LOCK_EX | LOCK_NB)' "$1"
  fi
}

# once NAME COMMAND...: runs COMMAND while no other process runs the same NAME. Otherwise
# shows the progress of the other process until it is done, then runs COMMAND, which finds
# the work done.
once() {
  # prefixed names, since COMMAND sees the variables of this function
  local once_name=$1 once_last='' once_line once_status=0
  shift
  exec 9> "$CACHE/lock/$once_name"
  until lock 9; do
    once_line=$(cat "$CACHE/progress/$once_name" 2> /dev/null || true)
    if [[ -n $once_line && $once_line != "$once_last" ]]; then say "$once_line"; fi
    once_last=$once_line
    sleep 1
  done
  # Not `( ... ) || status=$?`, since bash would ignore `set -e` inside. The lock's
  # descriptor is closed for COMMAND, so that daemons do not keep the lock and COMMAND can
  # call `once` itself.
  set +e
  (
    set -e
    export PROGRESS_FILE="$CACHE/progress/$once_name"
    exec 9>&-
    "$@"
  )
  once_status=$?
  set -e
  : > "$CACHE/progress/$once_name"
  exec 9>&-
  return "$once_status"
}

if command -v sha256sum > /dev/null; then sha256=(sha256sum); else sha256=(shasum -a 256); fi

# key FILE-OR-FOLDER...: prints a hash of the files, 12 hex digits
key() {
  local path
  for path in "$@"; do
    find "$path" -type f -not -path '*/__pycache__/*'
  done | sort | tr '\n' '\0' | xargs -0 "${sha256[@]}" | sed "s|  $REPO/|  |" | "${sha256[@]}" | cut -c1-12
}

# this_checkout: prints a hash of this checkout's path, 8 hex digits
this_checkout() { printf '%s' "$REPO" | "${sha256[@]}" | cut -c1-8; }

# at_least WANTED FOUND: compares versions like v1.35.4
at_least() {
  local IFS=. major minor patch found_major found_minor found_patch
  read -r major minor patch <<< "${1#v}"
  read -r found_major found_minor found_patch <<< "${2#v}"
  [[ -n $found_patch ]] || return 1
  found_patch=${found_patch%%[!0-9]*} # of 24.0.0-rc.1
  if ((found_major != major)); then ((found_major > major)); return; fi
  if ((found_minor != minor)); then ((found_minor > minor)); return; fi
  ((found_patch >= patch))
}

# sweep KEEP PATTERN: removes outdated builds from the cache
sweep() {
  local path
  for path in "$CACHE"/$2; do
    if [[ -e $path && $path != "$1" ]]; then rm -rf "$path"; fi
  done
}
