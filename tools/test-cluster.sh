#!/usr/bin/env bash
# Runs the tests that need a real API server, a kind cluster or several minutes. The other
# tests are in test.sh. The last line is `N passed, N failed, N skipped`.
#   test-cluster.sh       all of these tests
#   test-cluster.sh all   also those of test.sh
#   test-cluster.sh e2e   only the end-to-end tests
# The images are built beside the quick tests and the contracts only, since the long tests
# have deadlines in real time. The cluster exists only for the
# end-to-end tests, and no other tests run beside them: on a busy machine its pods get so
# little processor time that their probes fail.
# KEEP=1 keeps the cluster for the next run with KEEP=1.
source "$(dirname "${BASH_SOURCE[0]}")/suites.sh"

cluster=murmuration-e2e
setup_log=$CACHE/log/test-setup.log
what=${1:-}
setup_pid='' api_pid=''
# only one run at a time on this machine, since the first one deletes the cluster at its end
exec 7> "$CACHE/lock/$cluster"
lock 7 || die "tools/test-cluster.sh is already running with the cluster \"$cluster\"." \
  "Wait for its end, or stop it." '0 passed, 1 failed, 0 skipped'
begin_run test-cluster
runs=("$reports")
if [[ $what == all ]]; then runs=("$(reports_of test)" "$reports"); fi
if [[ $what != e2e ]]; then runs+=("$(reports_of contracts)"); fi

if docker info > /dev/null 2>&1; then daemon=present; else daemon=ours; fi

# Deletes the cluster, unless it is to be kept. Can be repeated.
remove_cluster() {
  [[ ${KEEP:-} != 1 ]] || return 0
  "$TOOLS/cluster.sh" delete "$cluster" >&2 || true
  if [[ $daemon == ours ]]; then "$TOOLS/docker.sh" stop >&2 || true; fi
}

# Cleans up at the end, also after Ctrl-C.
clean_up() {
  local status=$?
  trap '' INT TERM
  local pid
  for pid in $api_pid $setup_pid; do
    kill -0 "$pid" 2> /dev/null || continue
    kill -- "-$pid" 2> /dev/null || true
    wait "$pid" 2> /dev/null || true
  done
  remove_cluster
  if [[ ${KEEP:-} == 1 ]]; then
    say "KEEP=1: keeping the cluster \"$cluster\" (delete it with: tools/cluster.sh delete $cluster)"
  fi
  sum "${runs[@]}"
  exit "$status"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# apart LOG COMMAND...: runs a command in the background in its own process group, so that
# it can be ended with all its children; `$!` is its pid
apart() {
  local log=$1
  shift
  set -m
  "$@" > "$log" 2>&1 < /dev/null &
  set +m
}

# Builds the images of the product and of the nodes. Its log is shown only if it fails.
build_images() {
  "$TOOLS/docker.sh" start > /dev/null
  # lower the priority after starting the daemon, whose containers would inherit it
  renice -n 10 -p "$BASHPID" > /dev/null
  local tag image_pid
  tag=$("$TOOLS/image.sh" tag)
  "$TOOLS/image.sh" build murmuration "$tag" &
  image_pid=$!
  # delete the cluster of a run that was killed
  if [[ ${KEEP:-} != 1 ]]; then "$TOOLS/cluster.sh" delete "$cluster"; fi
  "$TOOLS/node-image.sh"
  wait "$image_pid"
  printf '%s\n' "$tag" > "$reports/image"
  # if it fails, test/image/tensorflow.test.ts tries again and reports why
  "$TOOLS/image.sh" build murmuration-tensorflow "${tag/:/-tensorflow:}" || true
}

# with_api_server PROJECT: runs a suite that needs kube-apiserver and etcd
with_api_server() {
  if KUBEBUILDER_ASSETS=$("$TOOLS/get.sh" envtest); then
    export KUBEBUILDER_ASSETS
    suite "$1"
  else
    ended "programs for the $1 tests" failed
  fi
}

# The embedded clusters leave about one core idle.
beside_clusters() {
  with_api_server apiserver
  VITEST_MAX_WORKERS=1 suite unit-compute contract browser image vulkan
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

end_to_end_tests() {
  wait_for_images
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
    MURMURATION_E2E_CLUSTER=$cluster suite e2e
}

apart "$setup_log" build_images
setup_pid=$!
if [[ $what == all ]]; then
  # its result is in its reports, and is included in the last line
  "$TOOLS/test.sh" | sed -u 's/^[0-9]* passed, .* skipped$/-- make test: &/' || true
fi
bin=$("$TOOLS/node.sh")
export PATH=$bin:$PATH
"$TOOLS/deps.sh"
if [[ $what != e2e ]]; then
  # its result is in its reports too
  "$TOOLS/contracts.sh" | sed -u 's/^[0-9]* passed, .* skipped$/-- make contracts: &/' || true
  wait_for_images
  apart "$reports/apiserver.log" beside_clusters
  api_pid=$!
  # A fleet trains for as long as it exists, so two clusters take longer side by side than in turn.
  VITEST_MAX_WORKERS=1 suite scenario-long package models
  shown "$api_pid" "$reports/apiserver.log" || ended "apiserver tests" broken
  suite market
  VITEST_MAX_WORKERS=3 suite unit-long
fi
end_to_end_tests
# at the end and without the cluster, since these tests depend on timing and a busy machine disturbs them
if [[ $what != e2e ]]; then
  remove_cluster
  with_api_server fault
  if [[ ${MURMURATION_FULL:-} == 1 ]]; then with_api_server fault-long; fi
fi
end_run "${runs[@]}"
