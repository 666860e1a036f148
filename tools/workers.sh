#!/usr/bin/env bash
# workers.sh up|down: the demo of docs/guides/workers.md. A fleet in an embedded cluster, two workers that come and go, and a lazy one.
demo=workers
owners=(owner)
source "$(dirname "${BASH_SOURCE[0]}")/owners.sh"

# Seconds to wait for a worker's state. A busy machine needs minutes.
patience=600

if [[ $1 == down ]]; then
  down
  exit
fi
prepare run
# The workers keep their files in $files, but start from the code that the other commands have compiled.
export NODE_COMPILE_CACHE=${NODE_COMPILE_CACHE:-$CACHE/compiled}

# The workers end with this script, however it ends.
stop_workers() {
  local pid
  for pid in $(jobs -p); do kill "$pid" 2> /dev/null || true; done
  wait
}
trap stop_workers EXIT

# launch NAME SCRIPT WORDS...: starts a worker in the background, and leaves its process id in $!
launch() { MURMURATION_CACHE=$files node --disable-warning=ExperimentalWarning "$REPO/$2" "${@:3}" > "$1.log" 2>&1 < /dev/null & }

lend() {
  say "  $1\$ murmur worker run $1.json --cpus 1"
  launch "$1" src/cli/main.ts worker run "$1.json" --cpus 1
}

# await NAME PATTERN: until its state and tasks match. Sets $list.
await() {
  local deadline=$(($(date +%s) + patience))
  until list=$(in_cluster owner worker list 2>&1) && grep -qE "^digits +$1 +$2" <<< "$list"; do
    if (($(date +%s) > deadline)) || [[ $2 == working* && $(cat "$1.log") == *'murmur: '* ]]; then
      die "$list"$'\n'"$(tail -n 5 "$1.log")" "Worker $1 is not ${2%% *}. To try again: make workers. To remove everything: make down"
    fi
    sleep 3
  done
}

indent() { sed 's/^/    /'; }
show() {
  say '  owner$ murmur worker list'
  indent <<< "$list"
}

invite() {
  # An earlier run has left its invitations.
  if grep -qE "^digits +$1 " <<< "$list"; then as owner worker revoke digits "$1"; fi
  rm -f "$1.json"
  as owner worker invite digits --out "$1.json"
}

step '1/5 The owner starts a fleet, and invites three computers'
as owner up --cluster embedded --name workers-owner --manifest "$manifests/fleet.yaml"
list=$(in_cluster owner worker list)
for name in laptop desktop lazy; do invite "$name"; done

step '2/5 Two of them start. Their first tasks are only checked'
lend desktop
lend laptop
laptop=$!
await desktop 'working +[1-9]'
await laptop 'working +[1-9]'
show

step '3/5 The laptop leaves, and training goes on'
kill "$laptop"
wait "$laptop" || true
tail -n 1 laptop.log | indent
await laptop away
show

step '4/5 The laptop returns. A lazy worker passes its probation, and then stops computing'
lend laptop
launch lazy tools/workers/lazy.ts lazy.json
await lazy dropped
await laptop working
show

step '5/5 The fleet has certified versions all the while'
say '  owner$ murmur status'
{ in_cluster owner status || true; } | indent
stop_workers

say "
Done after $(since "$start"). The workers have stopped, and the fleet keeps running.
Next:
  export KUBECONFIG=${CACHE/#$HOME/\~}/kubeconfig-workers-owner
  ./murmur worker invite digits --out mine.json   # invite yourself
  ./murmur worker run mine.json                   # work until Ctrl-C
  ./murmur ui                                     # see it in a web page
  make down                                       # remove everything"
