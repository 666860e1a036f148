#!/usr/bin/env bash
# joint.sh up|down: the demo of docs/guides/joint-networks.md. Three post offices, each with an embedded cluster and a third of the
# handwritten digits, train one model. North and south listen on 127.0.0.1, at JOINT_PORTS; west only dials out.
demo=joint
owners=(north south west)
source "$(dirname "${BASH_SOURCE[0]}")/owners.sh"

read -r north_port south_port <<< "${JOINT_PORTS:-30401 30402}"
agreement=post.json
# Seconds to wait for results. A busy machine needs several minutes.
patience=900

if [[ $1 == down ]]; then
  down
  exit
fi
prepare run

# with_rows REMAINDER: prints an owner's validators, and a ConfigMap with every third row
with_rows() {
  printf '%s\n' 'apiVersion: v1' 'kind: ConfigMap' 'metadata: {name: rows}' 'data:' '  data.csv: |'
  gzip -dc "$REPO/data/digits.csv.gz" | awk -v remainder="$1" 'NR % 3 == remainder { print "    " $0 }'
  echo ---
  cat "$manifests/validators.yaml"
}

create() { as "$1" up --cluster embedded --name "joint-$1" --manifest "$1.yaml"; }
init() {
  case $1 in
    north) as north network init post --owner north --expose NodePort --address "flock-0=127.0.0.1:$north_port" ;;
    south) as south network init post --owner south --expose NodePort --address "flock-0=127.0.0.1:$south_port" ;;
    west) as west network init post --owner west ;;
  esac
}
measure() { as "$1" up --name "joint-$1" --manifest "$manifests/local.yaml"; }

step '1/6 Each owner starts a cluster with its own rows'
for index in 0 1 2; do with_rows "$index" > "${owners[index]}.yaml"; done
each create

# has_left OWNER: sets $status to what it sees. An owner that has left may also have deleted its Network.
has_left() {
  status=$(in_cluster "$1" network status 2>&1) || true
  [[ $status == *'does not list us'* || (-f joined && $status != *"$1 (you)"*) ]]
}

# Sets $members, and $viewer to the last of them.
find_members() {
  members=()
  for owner in "${owners[@]}"; do
    if [[ -f $agreement ]] && has_left "$owner"; then
      say "  $owner has left the network. To start again with all three: make down joint"
    else
      members+=("$owner")
    fi
  done
  ((${#members[@]} > 0)) || die 'No owner is left in the network.' 'To start again: make down joint'
  viewer=${members[${#members[@]} - 1]}
}

find_members
if [[ ! -f joined ]] && ((${#members[@]} == ${#owners[@]})); then
  step '2/6 Each writes a card with its public keys and its address'
  each init

  step '3/6 One proposes an agreement, and each signs it'
  # An owner signs only one first agreement, so a second run needs the same one.
  [[ -f post.json ]] || as north network propose north.json south.json west.json --model "$manifests/digits.yaml" --out post.json
  each sign

  step '4/6 Each joins, with all signatures'
  each join
fi

step '5/6 Each also trains on its own rows alone, to compare'
each measure "${members[@]}"

step "6/6 Waiting for the results, as $viewer sees them"
say "  $viewer\$ murmur network status"
deadline=$(($(date +%s) + patience))
while :; do
  # A removal takes effect 30 s after its last signature.
  if has_left "$viewer"; then
    find_members
    continue
  fi
  # The table has a line for each owner.
  owned=$(grep -cE '^(north|south|west)( \(you\))? +[0-9]' <<< "$status" || true)
  measured=$(grep -c '(alone' <<< "$status" || true)
  if ((owned > 0 && measured == owned)); then break; fi
  if (($(date +%s) > deadline)); then die "$status" 'Not all owners have results. The clusters keep running; to remove them: make down'; fi
  step "  $measured of $owned owners have results"
  sleep 3
done

touch joined
printf '\n%s\n\n' "$status"
say "Ready after $(since "$start"). Each accuracy is measured on 400 rows that only this owner has.
Next:
  export KUBECONFIG=${CACHE/#$HOME/\~}/kubeconfig-joint-$viewer   # be $viewer; each owner has such a file
  ./murmur network status                             # owners and their results
  ./murmur ui                                         # the same in a web page
  ./murmur predict digits --file samples/seven.json   # use the model
  ./murmur network block south                        # cut a connection; docs/guides/joint-networks.md has more
  make down                                           # remove everything"
