#!/usr/bin/env bash
# market.sh up|down: the demo of docs/market/trying.md. Four owners, each with an embedded cluster and a deposit on a trial chain,
# train a model for a buyer, and one of them cheats. North and south listen on 127.0.0.1, at MARKET_PORTS. PERIOD is in seconds.
demo=market
owners=(north south east west)
source "$(dirname "${BASH_SOURCE[0]}")/owners.sh"

read -r north_port south_port <<< "${MARKET_PORTS:-30411 30412}"
period=${PERIOD:-20}
agreement=bazaar.json
# Test tokens for each account.
funds=1000

if [[ $1 == down ]]; then
  down
  exit
fi
[[ $period =~ ^[1-9][0-9]{1,3}$ ]] || die "PERIOD is \"$period\"." 'Give seconds from 10 to 9999: make market PERIOD=30'
# A key gets one deposit, ever, so a second run needs new keys.
down
prepare
for port in "$north_port" "$south_port"; do
  if (: > "/dev/tcp/127.0.0.1/$port") 2> /dev/null; then
    die "Port $port of 127.0.0.1 is in use." 'Name two free ports from 30000 to 32767: make market MARKET_PORTS="31011 31012"'
  fi
done

# field NAME FILE: prints a field of the JSON in a file
field() { sed -n "s/^  \"$1\": \"\([^\"]*\)\".*/\1/p" "$2"; }

# pays WHO WORDS...: for commands that send from a wallet
pays() { as "$@" --wallet "$1-wallet.json" --password-file password.txt --yes; }

# script NAME ARGUMENTS...: runs a script of tools/market, with what murmur has compiled
script() { NODE_COMPILE_CACHE=${NODE_COMPILE_CACHE:-$CACHE/compiled} node --disable-warning=ExperimentalWarning "$TOOLS/market/$1.ts" "${@:2}"; }

# until_chain GOAL WHAT-IS-MISSING
until_chain() {
  script ledger "$1" || die "$(in_cluster north status)" "$2" \
    "To see why: KUBECONFIG=$CACHE/kubeconfig-market-north ./murmur doctor. A slow machine needs longer periods: make market PERIOD=$((2 * period))"
}

wallet() { as "$1" chain wallet "$1-wallet.json" --password-file password.txt; }
create() {
  wallet "$1"
  if [[ $1 == buyer ]]; then
    as buyer chain start --name market -o json
    sed -n '/^{/,$p' buyer.log > chain.json
    return
  fi
  as "$1" up --cluster embedded --name "market-$1" --manifest "$manifests/validators.yaml"
  case $1 in
    north) as north network init bazaar --owner north --expose NodePort --address "flock-0=127.0.0.1:$north_port" ;;
    south) as south network init bazaar --owner south --expose NodePort --address "flock-0=127.0.0.1:$south_port" ;;
    *) as "$1" network init bazaar --owner "$1" ;;
  esac
}
approve() {
  say "  $1\$ murmur network approve --yes"
  # The proposal travels over the network, and may not have arrived.
  for _ in {1..30}; do
    if in_cluster "$1" network approve --yes > "$1.log" 2>&1; then return; fi
    sleep 2
  done
  as "$1" network approve --yes
}
connect() {
  local slashing=Submit
  if [[ $1 == west ]]; then slashing=Report; fi
  as "$1" chain connect market.json --withdrawal-address "0x$(field address "$1-wallet.json")" --slashing "$slashing" --yes -o json
}
deposit() { pays "$1" stake deposit --amount 100; }

step '1/8 A trial chain starts. Each owner gets a wallet, and a cluster with one validator'
(umask 077 && od -An -N16 -tx1 /dev/urandom | tr -d ' ' > password.txt)
each create buyer "${owners[@]}"
MURMURATION_RPC=$(field rpc chain.json)
export MURMURATION_RPC

step '2/8 The owners agree on a network without models'
as buyer chain fund {north,south,east,west,buyer}-wallet.json --name market --amount "$funds"
as north network propose north.json south.json east.json west.json --out "$agreement"
each sign
each join

step '3/8 North deploys the contracts. All agree on them, and on which jobs they take'
pays north chain deploy --period "${period}s" --out market.json
as north network propose --chain market.json --min-price 100 --yes
each approve south east west
each connect
gas_accounts=()
for owner in "${owners[@]}"; do gas_accounts+=("$(field gasAccount "$owner.log")"); done
as north chain fund "${gas_accounts[@]}" --name market --amount "$funds"

step '4/8 Each deposits 100 tokens'
each deposit

step '5/8 A buyer without a cluster submits a job. The validators train, audit each other, and are paid'
pays buyer job submit "$manifests/digits.yaml" --chain market.json --identity buyer.key --budget 600 --periods 60 --price 2000
until_chain paid 'No pay has arrived.'

step '6/8 West signs two versions for one height. North learns of it, and an operator has west slashed'
as west key export flock-0 --format hex --out west-stake.key
say "  west\$ node tools/market/double-vote.ts west-stake.key market.json > double-vote.json"
script double-vote west-stake.key market.json > double-vote.json
rm west-stake.key
as north evidence submit double-vote.json
until_chain slashed 'West was not slashed.'

step '7/8 The buyer ends the job. The other three sign its last statement'
pays buyer job cancel 1 --chain market.json
until_chain closed 'The job was not closed and paid.'
pays buyer job cancel 1 --chain market.json

step '8/8 The buyer pulls the model, and checks it against the chain'
as buyer job pull 1 --chain market.json --identity buyer.key --out digits
as buyer provenance digits --chain market.json

printf '\n%s\n\n%s\n\n' "$(cat buyer.log)" "$(script ledger table "$funds" "${owners[@]}" buyer)"
say "Ready after $(since "$start"). West loses the larger penalty when it withdraws.
Next:
  export KUBECONFIG=${CACHE/#$HOME/\~}/kubeconfig-market-north   # be north; there are also south, east and west
  ./murmur stake status   # all deposits
  ./murmur job status 1   # price, pay and result
  ./murmur ui             # the network in a web page
  make down               # remove everything
The model, the wallets and their password are in ${files/#$HOME/\~}. docs/market/trying.md has more."
