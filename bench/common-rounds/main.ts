import { sum } from '../../src/validator/learn/loops/common-rounds/rules/shares.ts';
import { grid } from '../figures.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { ATTACKS, type Attack, BACKDOOR } from './attacks.ts';
import { type AttackCost, attacked, type Cost, HONEST_CASES, honestCost, ROUNDS, type Rows } from './costs.ts';
import type { Attacker } from './run.ts';
import { LABELS, times } from './sites.ts';

const ROWS: readonly Rows[] = [...LABELS, 'digits'];

const HELP = `Simulates common rounds, and measures the accuracy that their defence costs, and that an attacker costs.

    npm run bench -- common-rounds [PART...] [--runs N] [--seed N]

  PART      honest, or the rows of owners of which some attack: ${ROWS.join(', ')}. Default: all but odd
  --runs N  runs for each figure, each with the next seed (default 100 for honest, and otherwise 10)
  --seed N  the first seed (default 30001)
  --help    show this help`;

const { values, positionals } = commandLine(HELP, {
  allowPositionals: true,
  options: { runs: { type: 'string' }, seed: { type: 'string', default: '30001' } },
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
      count(({ state }) => state.members.some(({ lowered }) => lowered !== undefined)),
      count(({ state }) => state.members.some(({ trust }) => trust !== undefined)),
      count(({ state }) => state.result.age < ROUNDS),
      mean(costs.map(({ state }) => state.round - state.result.age - 1)).toFixed(1),
    ];
  });
  return grid(
    [
      'sites',
      'best',
      'last',
      'runs above .005',
      'shortened',
      'lowered',
      'lowered at the end',
      'stopped',
      'contests in a run',
    ],
    rows,
  );
}

/** The attack with the highest mean cost. */
async function worstOf(
  networks: readonly AttackCost[],
  how: Omit<Attacker, 'attack'>,
  lacksScores = false,
): Promise<string> {
  const all = await inTurn(Object.values<Attack>(ATTACKS), (attack) =>
    inTurn(networks, (costOf) => costOf({ ...how, attack }, { lacksScores })),
  );
  const meanOf = (costs: readonly Cost[]): number => mean(costs.map(({ best }) => best));
  return meanAndWorst(all.toSorted((a, b) => meanOf(b) - meanOf(a))[0] ?? []);
}

const TRUE = { hasFalseLosses: false, hasFalseRows: false };
const LIES = { hasFalseLosses: true, hasFalseRows: true };

async function attackTable(rows: Rows): Promise<string> {
  const lines = await inTurn(
    [
      [3, 1],
      [4, 1],
      [8, 1],
      [8, 2],
      [4, 2],
    ] as const,
    async ([owners, hostile]) => {
      const networks = await inTurn(seedsOf('10'), (seed) => attacked(seed, rows, owners, hostile));
      const triggered = async (attack: Attack): Promise<string> =>
        decimal(mean((await inTurn(networks, (costOf) => costOf({ ...TRUE, attack }))).map((one) => one.triggered)));
      return [
        `${hostile} of ${owners}`,
        await worstOf(networks, TRUE),
        await worstOf(networks, LIES),
        await worstOf(networks, { ...LIES, after: 5 }),
        await worstOf(networks, LIES, true),
        `${await triggered(BACKDOOR)} (${await triggered(ATTACKS['honest change'])})`,
      ];
    },
  );
  return grid([rows, 'true figures', 'lies', 'lies, from round 6', 'lies, no class scores', 'backdoor'], lines);
}

for (const part of positionals.length > 0 ? positionals : ['honest', 'alike', 'skewed', 'disjoint', 'digits']) {
  const rows = ROWS.find((one) => one === part);
  if (rows === undefined && part !== 'honest') refuse(`There is no part "${part}". See --help.`);
  console.log(`${await (rows === undefined ? honestTable() : attackTable(rows))}\n`);
}
