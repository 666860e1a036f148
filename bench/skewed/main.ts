import { join } from 'node:path';
import { flowerPython } from '../../test/code/python.ts';
import { grid } from '../figures.ts';
import { mean } from '../learning/mean.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { type SkewedCalls, trainOnFleet } from './fleet.ts';
import { startNodes } from './nodes.ts';

/** How far the pulled version may be below Flower. */
const MAX_GAP = 0.02;
const DIVISIONS = ['sorted', 'dirichlet', 'tenfold', 'hundredfold'];
const ATTACKS = ['none', 'noise', 'zeros', 'reversed', 'reversed-tenfold'];

const HELP = `Trains a Flower app on handwritten digits that are divided by label: with Flower's FedAvg, and on validators with the defaults of code.
Compares the version that murmur pull gives with Flower's last round, on the same test rows. Needs python3.

    npm run bench -- skewed [--members N,N] [--divisions A,B] [--attacks A,B] [--seed N] [--runs N]

  --members N,N    numbers of validators, and of Flower's nodes (default 4,8)
  --divisions A,B  sorted: equal parts of the rows, sorted by label. dirichlet: unequal parts. tenfold, hundredfold: the first
                   member has so many times the rows of each other one, and theirs are sorted by label (default: all)
  --attacks A,B    what the first member sends: ${ATTACKS.join(', ')} (default none)
  --seed N         seed of the first run, for the rows, the first weights and the batches (default 101)
  --runs N         runs of each kind, each with the next seed (default 3)
  --help           show this help`;

const { values } = commandLine(HELP, {
  options: {
    members: { type: 'string', default: '4,8' },
    divisions: { type: 'string', default: DIVISIONS.join(',') },
    attacks: { type: 'string', default: 'none' },
    seed: { type: 'string', default: '101' },
    runs: { type: 'string', default: '3' },
  },
});

const chosen = (flag: 'divisions' | 'attacks', known: readonly string[]): readonly string[] =>
  values[flag].split(',').map((one) => (known.includes(one) ? one : refuse(`--${flag} ${one}: see --help.`)));

const sizes = values.members.split(',').map((text) => wholeNumber('members', text));
const kinds = chosen('divisions', DIVISIONS).flatMap((division) =>
  sizes.flatMap((members) => chosen('attacks', ATTACKS).map((attack) => ({ division, members, attack }))),
);
const firstSeed = wholeNumber('seed', values.seed);
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, run) => firstSeed + run);

const listed = (accuracies: readonly number[]): string => accuracies.map((one) => one.toFixed(3)).join(', ');

await using nodes = startNodes<SkewedCalls>(await flowerPython(), join(import.meta.dirname, 'nodes.py'));
const rows: (readonly string[])[] = [];
for (const { division, members, attack } of kinds) {
  const runs = [];
  for (const seed of seeds) {
    const config = { seed: String(seed), division, attack };
    const flower = await nodes.call('with_flower', members, config);
    const run = { flower, ...(await trainOnFleet(nodes, { members, seed, config })) };
    console.error(`${division}, ${members} members, attack ${attack}, seed ${seed}: ${JSON.stringify(run)}`);
    runs.push(run);
  }
  const gap = Math.max(...runs.map(({ flower, accuracy }) => flower - accuracy));
  rows.push([
    ...[division, String(members), attack],
    listed(runs.map(({ flower }) => flower)),
    listed(runs.map(({ accuracy }) => accuracy)),
    runs.map(({ version }) => version).join(', '),
    `${Math.round(100 * mean(runs.map(({ refused }) => refused)))} %`,
    `${gap.toFixed(3)} (goal: at most ${MAX_GAP}, ${gap <= MAX_GAP ? 'reached' : 'NOT reached'})`,
  ]);
}
console.log(
  grid(['division', 'members', 'attack', 'Flower', 'pulled', 'its version', 'shortened', 'largest gap'], rows),
);
