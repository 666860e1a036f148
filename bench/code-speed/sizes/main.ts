import { join } from 'node:path';
import { flowerPython } from '../../../test/code/python.ts';
import { grid } from '../../figures.ts';
import type { Link } from '../../models/slow-link.ts';
import { commandLine, refuse, wholeNumber } from '../../parts.ts';
import { startNodes } from '../../skewed/nodes.ts';
import {
  differenceOf,
  type SizeCalls,
  type Timed,
  type TimedFleet,
  timeCommand,
  timeFlare,
  timeFleet,
  timeFlower,
  timeGloo,
} from './runs.ts';

const LIMITED: Link = { delayMs: 50, megabits: 100 };
const TENSORS_IN_MILLION = 4;
const PEERS = ['flower', 'nvflare', 'gloo'];
/** The peers make no versions, so their rounds are alike, and fewer will do. */
const PEER_ROUNDS = { loopback: 7, large: 4, limited: 3 };
const LARGE_MILLIONS = 50;
const COSTS = ['CPU: code', 'validator', 'sent', 'memory'];

const HELP = `Times the rounds of a Flower app that has many weights and hardly computes: on validators with common rounds, on Flower over gRPC,
in NVFlare's simulator, and as a bare all-reduce with Gloo. Each member has processes of its own. Needs Linux and python3.

    npm run bench -- code-rounds [--millions A,B] [--members A,B] [--limited] [--peers A,B] [--rounds N] [--seed N] [--account | --train]

  --millions A,B  numbers of weights, in millions (default 11)
  --members A,B   numbers of members (default 2,4,8)
  --limited       each member, and Flower's server, has ${LIMITED.megabits} Mbit/s with ${LIMITED.delayMs} ms each way. NVFlare and Gloo are left out
  --peers A,B     ${PEERS.join(', ')} or none (default: all)
  --rounds N      timed rounds of the validators. Every fifth makes a version (default 10)
  --seed N        seed of the weights (default 101)
  --account       also tell what the validators' rounds are spent on. Needs perf and root, and slows them down a little
  --train         run the validators with murmur train, which needs make build. Their costs are not measured then
  --help          show this help`;

const { values } = commandLine(HELP, {
  options: {
    millions: { type: 'string', default: '11' },
    members: { type: 'string', default: '2,4,8' },
    limited: { type: 'boolean', default: false },
    peers: { type: 'string', default: PEERS.join(',') },
    rounds: { type: 'string', default: '10' },
    seed: { type: 'string', default: '101' },
    train: { type: 'boolean', default: false },
    account: { type: 'boolean', default: false },
  },
});
const numbersOf = (flag: 'millions' | 'members'): readonly number[] =>
  values[flag].split(',').map((one) => wholeNumber(flag, one));
const peers = values.peers
  .split(',')
  .map((one) => ([...PEERS, 'none'].includes(one) ? one : refuse(`--peers ${one}: see --help.`)));
const [sizes, fleets] = [numbersOf('millions'), numbersOf('members')];
const [seed, rounds] = [wholeNumber('seed', values.seed), wholeNumber('rounds', values.rounds) + 2];
if (values.train && (values.limited || values.account)) refuse('--train takes neither --limited nor --account.');
const link = values.limited ? LIMITED : undefined;

// The validators inherit it, and name their compiled functions for perf.
if (values.account) process.env.NODE_OPTIONS = '--perf-basic-prof';
await using nodes = startNodes<SizeCalls>(await flowerPython(), join(import.meta.dirname, 'nodes.py'));
const rows: string[][] = [];
for (const millions of sizes) for (const members of fleets) rows.push(await compare(millions, members));
const TIMES = ['here', 'Flower', 'ratio', 'NVFlare', 'ratio', 'Gloo'];
console.log(grid(['weights', 'members', ...TIMES, ...COSTS], rows));

async function compare(millions: number, members: number): Promise<string[]> {
  const tensors = TENSORS_IN_MILLION * millions;
  const setting = { members, seed, rounds, link, config: { tensors: String(tensors) }, isLikeImage: true };
  const fleet = values.train ? undefined : await timeFleet(nodes, setting, { code: {} }, values.account);
  if (fleet?.account !== undefined) console.log(`${fleet.account}\n`);
  const here = fleet ?? (await timeCommand(setting));
  const onLoopback = millions < LARGE_MILLIONS ? PEER_ROUNDS.loopback : PEER_ROUNDS.large;
  const ofPeers = { ...setting, rounds: Math.min(rounds, link ? PEER_ROUNDS.limited : onLoopback) };
  const flower = peers.includes('flower') ? await timeFlower(nodes, ofPeers) : undefined;
  const flare = peers.includes('nvflare') && link === undefined ? await timeFlare(ofPeers) : undefined;
  const gloo = peers.includes('gloo') && link === undefined ? await timeGloo(members, tensors) : undefined;
  const row = [
    ...[`${millions} M`, String(members), shown(here.seconds)],
    ...[...against(here, flower, 'Flower'), ...against(here, flare, 'NVFlare'), shown(gloo)],
    ...(fleet === undefined ? COSTS.map(() => '') : costsOf(fleet)),
  ];
  console.error(row.join(', '));
  return row;
}

function costsOf({ costs: { code, validator, sentBytes }, peakBytes }: TimedFleet): readonly string[] {
  return [...[code, validator].map(shown), ...[sentBytes, peakBytes].map((bytes) => `${Math.round(bytes / 1e6)} MB`)];
}

/** The time of a peer, and ours as a share of it. @throws unless both have the same weights, but for their rounding */
function against(here: Timed, peer: Timed | undefined, name: string): readonly string[] {
  if (peer === undefined) return ['', ''];
  const error = differenceOf(here, peer);
  if (!(error < 1e-5)) throw new Error(`The weights differ from ${name}'s by ${error}.`);
  return [shown(peer.seconds), (here.seconds / peer.seconds).toFixed(2)];
}

function shown(seconds: number | undefined): string {
  return seconds === undefined ? '' : `${seconds.toFixed(2)} s`;
}
