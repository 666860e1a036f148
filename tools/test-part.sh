#!/usr/bin/env bash
# test-part.sh PART: runs one part of test/parts/table.ts, and sets up only what its tests
# need. The last line is `N passed, N failed, N skipped`.
# Most of these tests have deadlines in real time, so the order at the end of this file keeps
# those apart that would slow each other down. No other tests run beside a kind cluster: on a
# busy machine its pods get so little processor time that their probes fail.
# KEEP=1 keeps the kind cluster for the next run with KEEP=1.
source "$(dirname "${BASH_SOURCE[0]}")/suites.sh"

part=${1:-}
use_node
tests=$(parts tests "$part")
forge_profile=$(parts forge "$part")

# tests_in FOLDERS: prints the part's test files in these folders of test/, such as 'image|e2e'
tests_in() { grep -E "^test/($1)/" <<< "$tests" || true; }
has_tests_in() { [[ -n $(tests_in "$1") ]]; }

cluster=murmuration-e2e
setup_log=$CACHE/log/test-setup.log
setup_pid='' beside_pid=''
if has_tests_in 'image|e2e'; then
  # only one such run at a time on this machine, since the first one deletes the cluster at its end
  exec 7> "$CACHE/lock/$cluster"
  lock 7 || die "Other tests are already using Docker and the cluster \"$cluster\"." \
    "Wait for their end, or stop them." '0 passed, 1 failed, 0 skipped'
  if docker info > /dev/null 2>&1; then daemon=present; else daemon=ours; fi
fi
begin_run "test-$part"

# Deletes the cluster, and stops a Docker daemon that this run has started.
release_docker() {
  has_tests_in 'image|e2e' || return 0
  if [[ ${KEEP:-} == 1 ]]; then
    say "KEEP=1: keeping the cluster \"$cluster\" (delete it with: tools/cluster.sh delete $cluster)"
    return
  fi
  if has_tests_in e2e; then "$TOOLS/cluster.sh" delete "$cluster" >&2 || true; fi
  if [[ $daemon == ours ]]; then "$TOOLS/docker.sh" stop >&2 || true; fi
}

# Cleans up at the end, also after Ctrl-C.
clean_up() {
  local status=$?
  trap '' INT TERM
  local pid
  for pid in $beside_pid $setup_pid; do
    kill -0 "$pid" 2> /dev/null || continue
    kill -- "-$pid" 2> /dev/null || true
    wait "$pid" 2> /dev/null || true
  done
  release_docker
  sum "$reports"
  exit "$status"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# apart LOG COMMAND...: runs a command in the background in its own process group, so that
# it can be ended with all its children; `$!` is its pid
apart() {
  local log=$1
  shift
  # the caller may read the log before the command has started
  : > "$log"
  set -m
  "$@" > "$log" 2>&1 < /dev/null &
  set +m
}

# shown PID LOG: shows the progress of a background command until it ends
shown() {
  tail -n +1 -f --pid="$1" "$2"
  wait "$1"
}

wait_for_images() {
  local last='' line
  while kill -0 "$setup_pid" 2> /dev/null; do
    line=$(tail -n 1 "$setup_log")
    if [[ $line != "$last" ]]; then say "images: $line"; fi
    last=$line
    sleep 1
  done
}

# Builds the image of the product, and for kind that of the nodes. Its log is shown only if it fails.
build_images() {
  "$TOOLS/docker.sh" start > /dev/null
  # lower the priority after starting the daemon, whose containers would inherit it
  renice -n 10 -p "$BASHPID" > /dev/null
  local tag image_pid
  tag=$("$TOOLS/image.sh" tag)
  "$TOOLS/image.sh" build murmuration "$tag" &
  image_pid=$!
  if has_tests_in e2e; then
    # delete the cluster of a run that was killed
    if [[ ${KEEP:-} != 1 ]]; then "$TOOLS/cluster.sh" delete "$cluster"; fi
    "$TOOLS/node-image.sh"
  fi
  wait "$image_pid"
  printf '%s\n' "$tag" > "$reports/image"
}

# run_tests FOLDERS PROJECTS: runs the part's tests in these folders, if it has any
run_tests() {
  has_tests_in "$1" || return 0
  local files
  mapfile -t files < <(tests_in "$1")
  suite "$2" "${files[@]}"
}

# with_api_server FOLDER PROJECTS: the same for tests that need kube-apiserver and etcd
with_api_server() {
  has_tests_in "$1" || return 0
  if KUBEBUILDER_ASSETS=$("$TOOLS/get.sh" envtest); then
    export KUBEBUILDER_ASSETS
    run_tests "$@"
  else
    ended "programs for the $2 tests" failed
  fi
}

contract_tests() {
  [[ -n $forge_profile ]] || return 0
  FOUNDRY_PROFILE=$forge_profile "$TOOLS/contracts.sh" | as_step contracts || ended contracts failed
  cat "$(reports_of contracts)/checks" >> "$reports/checks" || true
}

# These tests mostly wait, so they can share the machine with an embedded cluster.
beside_clusters() {
  with_api_server apiserver apiserver
  VITEST_MAX_WORKERS=1 run_tests 'apiserver/(api|cli|embedded|kube)|browser|image|vulkan' 'contract browser image vulkan'
}

end_to_end_tests() {
  has_tests_in e2e || return 0
  if [[ ! -s $reports/image ]]; then
    tail -n 60 "$setup_log"
    ended "images for the end-to-end tests" failed
    return
  fi
  local image kubeconfig
  image=$(cat "$reports/image")
  if ! kubeconfig=$("$TOOLS/cluster.sh" create "$cluster") || ! "$TOOLS/image.sh" load "$image" "$cluster"; then
    ended "cluster for the end-to-end tests" failed
    return
  fi
  # put kubectl and helm on the PATH, after our Node
  local name on_path=$reports/bin
  mkdir -p "$on_path"
  for name in kind helm kubectl; do ln -sfn "$("$TOOLS/get.sh" "$name")" "$on_path/$name"; done
  PATH=$bin:$on_path:$PATH KUBECONFIG=$kubeconfig MURMURATION_E2E_IMAGE=$image \
    MURMURATION_E2E_CLUSTER=$cluster run_tests e2e e2e
}

"$TOOLS/deps.sh"
if has_tests_in 'image|e2e'; then
  apart "$setup_log" build_images
  setup_pid=$!
fi
contract_tests
wait_for_images

apart "$reports/beside.log" beside_clusters
beside_pid=$!
# A fleet trains for as long as it exists, so two clusters take longer side by side than in turn.
VITEST_MAX_WORKERS=1 run_tests 'scenario|package|models' 'scenario-long package models'
shown "$beside_pid" "$reports/beside.log" || ended "tests beside the clusters" broken

# a third worker uses the time in which fleets wait
VITEST_MAX_WORKERS=3 run_tests unit unit-long
with_api_server fault 'fault fault-long'
end_to_end_tests
end_run "$reports"
