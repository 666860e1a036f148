import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { grid } from '../figures.ts';
import { mean } from '../learning/mean.ts';
import { type Point, secondsToReach } from '../learning/processes/curve.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { PHASES, phasesOf } from './phases.ts';
import { trainAlone, trainWithFlower } from './references.ts';
import { BY_LABEL, type Division, divide, OWNERS } from './rows.ts';
import { DELAY_MS, openSites } from './sites.ts';
import { type RunOptions, trainTogether } from './together.ts';

/** How far an owner may be below one machine with all rows. */
const MAX_GAP = 0.01;
/** The accuracy that times are given for. */
const TIMED_ACCURACY = 0.95;
/** How many times as long as Flower the owners may take to serve it. */
const MAX_TIME_RATIO = 3;

const HELP = `Trains handwritten digits in a joint network of three owners, each with an embedded cluster in a network namespace. One is behind
NAT, and there are ${DELAY_MS} ms between them. Compares with one machine, each owner alone, and Flower. Needs root, iproute2, iptables and python3.

    npm run bench -- joint [--only DIVISION] [--seed N] [--runs N] [--updates N] [--minutes N] [--no-flower] [--no-common-rounds] [--no-hold-out]

  --only DIVISION     random, or skewed: 80 % of the rows are divided by label (default: both)
  --seed N            seed of the first run, for the test rows and the parts (default 101)
  --runs N            runs of each division, each with the next seed (default 1)
  --updates N         training steps of each owner (default 3000)
  --minutes N         time limit of a run (default 10)
  --no-flower         leave out Flower
  --no-common-rounds  the owners gossip, and each chooses its version
  --no-hold-out       together, each owner has one validation row, and trains on the others as Flower does
  --help              show this help`;

const { values } = commandLine(HELP, {
  allowNegative: true,
  options: {
    only: { type: 'string' },
    seed: { type: 'string', default: '101' },
    runs: { type: 'string', default: '1' },
    updates: { type: 'string', default: '3000' },
    minutes: { type: 'string', default: '10' },
    flower: { type: 'boolean', default: true },
    'hold-out': { type: 'boolean', default: true },
    'common-rounds': { type: 'boolean', default: true },
  },
});
const divisions = (Object.keys(BY_LABEL) as Division[]).filter((one) => one === (values.only ?? one));
if (divisions.length === 0) refuse(`--only ${values.only}: give random or skewed.`);
const firstSeed = wholeNumber('seed', values.seed);
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, run) => firstSeed + run);
const updates = wholeNumber('updates', values.updates);
const variant = { commonRounds: values['common-rounds'], holdOut: values['hold-out'] };
const limitMs = wholeNumber('minutes', values.minutes) * 60_000;
const installer = join(import.meta.dirname, '../../tools/python.sh');
const python = values.flower ? execFileSync(installer, ['flower'], { encoding: 'utf8' }).trim() : undefined;

const HEAD = [
  ...['parts', 'seed', 'one machine', `together: ${OWNERS.join(', ')}`, 'Flower', 'alone'],
  ...['seconds to the first step', `from there to ${TIMED_ACCURACY}, in all`, 'of Flower'],
];
const listed = (...accuracies: readonly number[]): string => accuracies.map((one) => one.toFixed(3)).join(', ');
const secondsText = (seconds = Number.NaN): string => (Number.isFinite(seconds) ? seconds.toFixed(1) : '-');
const timesOf = (curve: readonly Point[]): string =>
  [secondsToReach(TIMED_ACCURACY, curve), curve.at(-1)?.seconds].map((seconds) => secondsText(seconds)).join(', ');

interface Result {
  readonly cells: readonly string[];
  /** How far the worst owner is below one machine. */
  readonly gap: number;
  /** How far it is below Flower. */
  readonly behind: number;
  /** The time to `TIMED_ACCURACY`, divided by that of Flower. */
  readonly ratio: number;
  /** The seconds of each of `PHASES`. */
  readonly phases: readonly number[];
}

async function run(options: RunOptions): Promise<Result> {
  const { test, parts } = options.rows;
  const { uid, served, curve, startSeconds } = await trainTogether(options);
  options.log('comparing');
  const flower = python === undefined ? [] : await trainWithFlower(uid, python, options);
  // It takes as many steps as all owners together.
  const central = await trainAlone(uid, parts.flat(), test, OWNERS.length * updates);
  const alone: number[] = [];
  for (const part of parts) alone.push(await trainAlone(uid, part, test, updates));
  const accuracies = [[central], served, flower.slice(-1).map(({ accuracy }) => accuracy), alone];
  const cells = [
    ...accuracies.map((some) => listed(...some)),
    startSeconds.toFixed(1),
    timesOf(curve),
    timesOf(flower),
  ];
  const ratio = secondsToReach(TIMED_ACCURACY, curve) / secondsToReach(TIMED_ACCURACY, flower);
  const worst = Math.min(...served);
  const behind = (flower.at(-1)?.accuracy ?? Number.NaN) - worst;
  return { cells, ratio, behind, phases: phasesOf(curve, TIMED_ACCURACY), gap: central - worst };
}

const interrupt = new AbortController();
for (const name of ['SIGINT', 'SIGTERM'] as const) process.once(name, () => interrupt.abort(new Error('Interrupted.')));
const results: (Result & { readonly division: Division })[] = [];
const root = mkdtempSync(join(tmpdir(), 'murmuration-joint-'));
try {
  await using sites = await openSites();
  for (const seed of seeds) {
    for (const division of divisions) {
      const log = (line: string): void => console.error(`${division}, seed ${seed}: ${line}`);
      const signal = AbortSignal.any([interrupt.signal, AbortSignal.timeout(limitMs)]);
      const folder = mkdtempSync(join(root, 'run-'));
      const rows = divide(division, seed);
      const { cells, ...figures } = await run({ ...sites, rows, updates, variant, folder, signal, log });
      log(cells.join(' | '));
      results.push({ division, ...figures, cells: [division, String(seed), ...cells] });
    }
  }
} finally {
  rmSync(root, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 });
}

const byDivision = Map.groupBy(results, ({ division }) => division);
console.log(
  grid(
    HEAD,
    [...byDivision.values()].flat().map(({ cells }) => cells),
  ),
);
console.log(`\nWhere the time to ${TIMED_ACCURACY} goes, in seconds:`);
console.log(
  grid(
    ['until', ...results.map(({ cells }) => cells.slice(0, 2).join(' '))],
    PHASES.map(({ until }, at) => [until, ...results.map(({ phases }) => secondsText(phases[at]))]),
  ),
);
const verdict = (value: number, goal: number): string =>
  `goal: at most ${goal}, ${value <= goal ? 'reached' : 'NOT reached'}`;
for (const [division, runs] of byDivision) {
  const gap = mean(runs.map((one) => one.gap));
  console.log(
    `${division}: one machine minus the worst owner is ${gap.toFixed(4)} on average (${verdict(gap, MAX_GAP)})`,
  );
  if (python === undefined) continue;
  const behind = mean(runs.map((one) => one.behind));
  console.log(`${division}: Flower minus the worst owner is ${behind.toFixed(4)} on average`);
  const ratio = mean(runs.map((one) => one.ratio));
  console.log(
    `${division}: the time to ${TIMED_ACCURACY} is ${ratio.toFixed(2)} times Flower's (${verdict(ratio, MAX_TIME_RATIO)})`,
  );
}
