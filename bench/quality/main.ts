import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { measure, type Run } from './one-run.ts';
import { cellsOf, TUNING, UNSEEN, VARIANTS } from './public-tables.ts';
import { installAutoGluon, installScikitLearn } from './reference.ts';

const TABLES = { ...UNSEEN, ...VARIANTS, ...TUNING };
const HELP = `Measures murmur train on public tables beside HistGradientBoosting and a linear model, and whether the metric that it
reports holds on rows that it never got. It needs python3.

    npm run bench -- quality [TABLE...] [--seed N] [--runs N] [--autogluon]

  TABLE        default: ${Object.keys(UNSEEN).join(', ')}
               variants of these: ${Object.keys(VARIANTS).join(', ')}
               used for tuning: ${Object.keys(TUNING).join(', ')}
  --seed N     chooses the fresh half of the rows in the first run (default 101)
  --runs N     number of runs, each with the next seed (default 3)
  --autogluon  also train AutoGluon, for as long as murmur has taken. It installs about 1 GB
  --help       show this help`;

const { values, positionals } = commandLine(HELP, {
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '101' },
    runs: { type: 'string', default: '3' },
    autogluon: { type: 'boolean', default: false },
  },
});
const names = positionals.length === 0 ? Object.keys(UNSEEN) : positionals;
const chosen = Object.entries(TABLES).filter(([name]) => names.includes(name));
if (chosen.length < names.length) throw new Error(`Choose tables among ${Object.keys(TABLES).join(', ')}.`);
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, i) => wholeNumber('seed', values.seed) + i);
const pythons = { scikitLearn: installScikitLearn(), autoGluon: values.autogluon ? installAutoGluon() : undefined };
// Ctrl-C ends the running command. This process stays to remove the cluster.
process.on('SIGINT', () => undefined);

const mean = (all: readonly number[]): number => all.reduce((sum, one) => sum + one, 0) / all.length;
const shown = (value: number): string => (Number.isNaN(value) ? '' : value.toFixed(3));
const isWithinInterval = ({ scores: { murmur = Number.NaN }, reported }: Run): boolean =>
  reported.low <= murmur && murmur <= reported.high;

const FIGURES: Readonly<Record<string, (runs: readonly Run[]) => string>> = {
  murmur: (runs) => shown(meanScore(runs, 'murmur')),
  trees: (runs) => shown(meanScore(runs, 'trees')),
  'murmur - trees': (runs) => shown(meanScore(runs, 'murmur') - meanScore(runs, 'trees')),
  linear: (runs) => shown(meanScore(runs, 'linear')),
  AutoGluon: (runs) => shown(meanScore(runs, 'autogluon')),
  reported: (runs) => shown(mean(runs.map(({ reported }) => reported.value))),
  'width of its interval': (runs) => shown(mean(runs.map(({ reported }) => reported.high - reported.low))),
  'within it': (runs) => `${runs.filter(isWithinInterval).length} of ${runs.length}`,
  s: (runs) => mean(runs.map(({ seconds }) => seconds)).toFixed(0),
};

const meanScore = (runs: readonly Run[], tool: keyof Run['scores']): number =>
  mean(runs.map(({ scores }) => scores[tool] ?? Number.NaN));
const figuresOf = (runs: readonly Run[]): string[] => Object.values(FIGURES).map((figure) => figure(runs));

const lines: string[][] = [];
const allRuns: Run[] = [];
for (const [name, table] of chosen) {
  const cells = cellsOf(table, pythons.scikitLearn);
  const runs: Run[] = [];
  for (const seed of seeds) {
    const folder = mkdtempSync(join(tmpdir(), 'quality-'));
    try {
      const run = await measure(table, cells, seed, { folder, ...pythons });
      console.error(`${name}, seed ${seed}: ${JSON.stringify(run)}`);
      runs.push(run);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
  lines.push([name, String(cells.rows.length), ...figuresOf(runs)]);
  allRuns.push(...runs);
}
console.log(grid(['table', 'rows', ...Object.keys(FIGURES)], [...lines, ['all', '', ...figuresOf(allRuns)]]));
