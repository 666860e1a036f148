#!/usr/bin/env bash
# joint.sh up|down: the demo of docs/tutorials/study.md. Three hospitals, each with an embedded cluster and made-up patients, go from an
# invitation to a report. North listens on 127.0.0.1, at the first of JOINT_PORTS; south and west only dial out.
demo=joint
owners=(north south west)
source "$(dirname "${BASH_SOURCE[0]}")/owners.sh"

read -r port _ <<< "${JOINT_PORTS:-30401}"
agreement=risk-agreement.json

if [[ $1 == down ]]; then
  down
  exit
fi
prepare run
[[ ! -f post.json ]] || die 'The clusters of an earlier make joint are still there.' 'To start again: make down joint'
ln -sfn "$REPO/samples" samples

create() { as "$1" up --cluster embedded --name "joint-$1" --no-manifest; }
warnings() { grep '^! In your file' "$1.log" | sed 's/^/    /' >&2 || true; }
accept() { as "$1" network accept risk-invitation.json "samples/study/$1.csv" --owner "$@" --yes; }
mapped() {
  case $1 in
    south) accept south --map sex:M=male --map sex:F=female --factor weight=0.45359 ;;
    west) accept west --unknown chol=0 ;;
  esac
}
train() { as "$1" network train "$agreement" "samples/study/$1.csv" --yes; }

step '1/5 Each hospital starts a cluster'
each create

# An owner signs only one first agreement, so a second run uses the same one.
if [[ ! -f $agreement ]]; then
  step '2/5 North invites the others'
  as north network invite samples/study/north.csv --label ill --name risk --owner north --partners south,west \
    --address "127.0.0.1:$port" --yes

  step '3/5 They compare their columns with those of north, follow the warnings, and answer'
  each accept south west
  for owner in south west; do warnings "$owner"; done
  each mapped south west
fi

step '4/5 North makes the agreement, and all sign it and train'
as north network train risk-south-answer.json risk-west-answer.json samples/study/north.csv --yes &
north=$!
while [[ ! -s $agreement ]] && kill -0 "$north" 2> /dev/null; do sleep 0.5; done
# Without the others, north would wait for good.
[[ ! -s $agreement ]] || each train south west || {
  pkill -P "$north" || true
  exit 1
}
wait "$north"
grep '^The common result' north.log

step '5/5 North writes the report'
as north network report
in_cluster north network status

say "
Ready after $(since "$start"). The report is ${files/#$HOME/\~}/risk-report.html
Next:
  export KUBECONFIG=${CACHE/#$HOME/\~}/kubeconfig-joint-south   # be south; each owner has such a file
  ./murmur network status                                # owners and their results
  ./murmur predict risk --file samples/study/south.csv   # use the model, with pounds and M and F
  ./murmur ui                                            # the same in a web page
  make down                                              # remove everything"
