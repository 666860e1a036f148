#!/usr/bin/env bash
# Runs the tests that need a real API server, a kind cluster or several minutes. The other
# tests are in test.sh. The last line is `N passed, N failed, N skipped`.
#   test-cluster.sh       all of these tests
#   test-cluster.sh all   also those of test.sh, while the cluster is being created
#   test-cluster.sh e2e   only the end-to-end tests
# The cluster and the image are created in the background with low priority. The end-to-end
# tests run in parallel with those that need an API server.
# KEEP=1 keeps the cluster for the next run with KEEP=1.
source "$(dirname "${BASH_SOURCE[0]}")/suites.sh"

cluster=murmuration-e2e
setup_log=$CACHE/log/test-setup.log
what=${1:-}
setup_pid='' e2e_pid=''
# only one run at a time on this machine, since the first one deletes the cluster at its end
exec 7> "$CACHE/lock/$cluster"
lock 7 || die "tools/test-cluster.sh is already running with the cluster \"$cluster\"." \
  "Wait for its end, or stop it." '0 passed, 1 failed, 0 skipped'
begin_run test-cluster
runs=("$reports")
if [[ $what == all ]]; then runs=("$(reports_of test)" "$reports"); fi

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
  for pid in $e2e_pid $setup_pid; do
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

# Creates the cluster and the image for the end-to-end tests. Its log is shown only if it fails.
set_up_cluster() {
  "$TOOLS/docker.sh" start > /dev/null
  # lower the priority after starting the daemon, whose containers would inherit it
  renice -n 10 -p "$BASHPID" > /dev/null
  local tag image_pid
  tag=$("$TOOLS/image.sh" tag)
  "$TOOLS/image.sh" build murmuration "$tag" &
  image_pid=$!
  # delete the cluster of a run that was killed
  if [[ ${KEEP:-} != 1 ]]; then "$TOOLS/cluster.sh" delete "$cluster"; fi
  "$TOOLS/cluster.sh" create "$cluster" > "$reports/kubeconfig"
  wait "$image_pid"
  "$TOOLS/image.sh" load "$tag" "$cluster"
  printf '%s\n' "$tag" > "$reports/image"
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

# shown PID LOG: shows the progress of a background command until it ends
shown() {
  tail -n +1 -f --pid="$1" "$2"
  wait "$1"
}

end_to_end_tests() {
  local last='' line
  while kill -0 "$setup_pid" 2> /dev/null; do
    line=$(tail -n 1 "$setup_log")
    if [[ $line != "$last" ]]; then say "cluster and image: $line"; fi
    last=$line
    sleep 1
  done
  if [[ ! -s $reports/image ]]; then
    tail -n 60 "$setup_log"
    ended "set-up of the end-to-end tests" failed
    return
  fi
  # put kubectl and helm on the PATH, after our Node
  local name on_path=$reports/bin
  mkdir -p "$on_path"
  for name in kind helm kubectl; do ln -sfn "$("$TOOLS/get.sh" "$name")" "$on_path/$name"; done
  PATH=$bin:$on_path:$PATH
  KUBECONFIG=$(cat "$reports/kubeconfig")
  MURMURATION_E2E_IMAGE=$(cat "$reports/image")
  export PATH KUBECONFIG MURMURATION_E2E_IMAGE MURMURATION_E2E_CLUSTER=$cluster
  suite e2e
}

apart "$setup_log" set_up_cluster
setup_pid=$!
if [[ $what == all ]]; then
  # its result is in its reports, and is included in the last line
  "$TOOLS/test.sh" | sed -u 's/^[0-9]* passed, .* skipped$/-- make test: &/' || true
fi
bin=$("$TOOLS/node.sh")
export PATH=$bin:$PATH
"$TOOLS/deps.sh"
# before the end-to-end tests, whose fleets use processor time for as long as they exist;
# `models` is among them, so that the others use the processors while it downloads
if [[ $what != e2e ]]; then suite unit-long contract package browser models; fi
apart "$reports/e2e.log" end_to_end_tests
e2e_pid=$!
if [[ $what != e2e ]]; then with_api_server apiserver; fi
shown "$e2e_pid" "$reports/e2e.log" || ended "end-to-end tests" broken
# at the end and without the cluster, since these tests depend on timing and a busy machine disturbs them
if [[ $what != e2e ]]; then
  remove_cluster
  with_api_server fault
fi
end_run "${runs[@]}"
