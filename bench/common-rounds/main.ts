import { sum } from '../../src/validator/learn/loops/common-rounds/rules/shares.ts';
import { grid } from '../figures.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { ATTACKS, type Attack } from './attacks.ts';
import { attacked, type Cost, HONEST_CASES, honestCost, ROUNDS } from './costs.ts';
import { LABELS, type Labels, times } from './sites.ts';

const HELP = `Simulates common rounds, and measures the accuracy that their defence costs, and that an attacker costs.

    npm run bench -- common-rounds [PART...] [--runs N] [--seed N]

  PART      honest, or the labels of four owners of which one attacks: ${LABELS.join(', ')}. Default: all but odd
  --runs N  runs for each figure, each with the next seed (default 100 for honest, and otherwise 20)
  --seed N  the first seed (default 10001)
  --help    show this help`;

const { values, positionals } = commandLine(HELP, {
  allowPositionals: true,
  options: { runs: { type: 'string' }, seed: { type: 'string', default: '10001' } },
});
const seedsOf = (runs: string): readonly number[] =>
  times(wholeNumber('runs', values.runs ?? runs), (at) => wholeNumber('seed', values.seed) + at);

const mean = (all: readonly number[]): number => sum(all) / all.length;
const decimal = (value: number): string => Number(value.toFixed(3)).toFixed(3).replace('0.', '.');

function meanAndWorst(costs: readonly Cost[], which: 'best' | 'last' = 'best'): string {
  const all = costs.map((cost) => cost[which]);
  return `${decimal(mean(all))} / ${decimal(Math.max(...all))}`;
}

async function inTurn<T, R>(all: readonly T[], run: (one: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (const one of all) results.push(await run(one));
  return results;
}

async function honestTable(): Promise<string> {
  const rows = await inTurn(Object.entries(HONEST_CASES), async ([name, differences]) => {
    const costs = await inTurn(seedsOf('100'), (seed) => honestCost(seed, differences));
    const count = (holds: (cost: Cost) => boolean): string => String(costs.filter(holds).length);
    return [
      ...[name, meanAndWorst(costs), meanAndWorst(costs, 'last'), count(({ best }) => best > 0.005)],
      count(({ state }) => state.members.some(({ shortened }) => shortened !== undefined)),
      count(({ state }) => state.result.age < ROUNDS),
      mean(costs.map(({ state }) => state.round - state.result.age - 1)).toFixed(1),
    ];
  });
  return grid(['sites', 'best', 'last', 'runs above .005', 'shortened', 'stopped', 'contests in a run'], rows);
}

async function attackTable(labels: Labels): Promise<string> {
  const networks = await inTurn(seedsOf('20'), (seed) => attacked(seed, labels));
  const rows = await inTurn(Object.entries<Attack>(ATTACKS), async ([name, attack]) => {
    const cell = async (hasFalseLosses: boolean, hasFalseRows: boolean, rules = {}): Promise<string> =>
      meanAndWorst(await inTurn(networks, (costOf) => costOf({ attack, hasFalseLosses, hasFalseRows }, rules)));
    return [
      name,
      await cell(false, false),
      await cell(true, true, { maxShare: 0.25 }),
      await cell(true, true),
      await cell(true, true, { maxShare: 0.25, shortens: false }),
    ];
  });
  return grid(
    [`${labels} labels`, 'true figures', 'lies, share .25', 'lies, share .5', 'lies, share .25, no clip'],
    rows,
  );
}

for (const part of positionals.length > 0 ? positionals : ['honest', 'alike', 'skewed', 'disjoint']) {
  const labels = LABELS.find((one) => one === part);
  if (labels === undefined && part !== 'honest') refuse(`There is no part "${part}". See --help.`);
  console.log(`${await (labels === undefined ? honestTable() : attackTable(labels))}\n`);
}
