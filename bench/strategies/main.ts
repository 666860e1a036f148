import { grid } from '../figures.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { meetsGoal, type Outcome, outcomesIn } from './outcome.ts';
import { STRATEGIES } from './strategies.ts';

const HELP = `Simulates owners and buyers who try to profit from a market. docs/benchmarks/market.md explains the table.

    npm run bench -- strategies [--owners N,...] [--seed N] [--seeds N] [--only TEXT] [--unequal]

  --owners N,...  sizes of the network, at least 4 (default 4,7,20)
  --seed N        the first seed (default 2001)
  --seeds N       number of seeds (default 10)
  --only TEXT     only the strategies that have this in their name
  --unequal       deposits differ by a factor of up to ten
  --help          show this help`;

const { values } = commandLine(HELP, {
  options: {
    owners: { type: 'string', default: '4,7,20' },
    seed: { type: 'string', default: '2001' },
    seeds: { type: 'string', default: '10' },
    only: { type: 'string', default: '' },
    unequal: { type: 'boolean', default: false },
  },
});
const sizes = values.owners.split(',').map((text) => wholeNumber('owners', text));
const seeds = Array.from(
  { length: wholeNumber('seeds', values.seeds) },
  (_, at) => wholeNumber('seed', values.seed) + at,
);
const chosen = Object.entries(STRATEGIES).filter(([name]) => name.includes(values.only));
if (sizes.some((size) => size < 4)) refuse('--owners: give at least 4, so that one owner has less than a third.');
if (chosen.length === 0) refuse(`--only: choose from ${Object.keys(STRATEGIES).join('; ')}.`);

const ratio = (value: number): string => (Number.isNaN(value) ? '-' : value.toFixed(2));

function cell(outcome: Outcome): string {
  const { advantage, lead, loss, lostBonds } = outcome;
  const text = `${ratio(advantage)} (${ratio(lead)}), ${(100 * loss).toFixed(0)} %, ${lostBonds}`;
  return meetsGoal(outcome) ? text : `**${text}**`;
}

const networks = sizes.map((size) => outcomesIn(size, seeds, values.unequal));
const rows = chosen.map(([name, strategy]) => {
  console.error(name);
  return [name, ...networks.map((outcomeOf) => cell(outcomeOf(strategy)))];
});
console.log(
  'Pay of the players for a step (and their lead), largest loss of an honest owner, lost bonds. Bold cells win.\n',
);
console.log(grid(['strategy', ...sizes.map((size) => `${size} owners`)], rows));
