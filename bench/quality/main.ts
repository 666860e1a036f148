import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { splitRows } from '../../src/ml/data/index.ts';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { cellsOf, type PublicTable, TUNING, UNSEEN } from './public-tables.ts';
import { installScikitLearn } from './reference.ts';

const TABLES = { ...TUNING, ...UNSEEN };
const HELP = `Measures murmur train on public tables, beside HistGradientBoosting and a linear model. It needs python3.

    npm run bench -- quality [TABLE...] [--seed N] [--runs N]

  TABLE     any of ${Object.keys(TABLES).join(', ')}. Default: all
  --seed N  chooses the held-out fifth of the rows in the first run (default 101)
  --runs N  number of runs, each with the next seed (default 1)
  --help    show this help`;
const MAIN = join(import.meta.dirname, '../../src/cli/main.ts');
/** The command gets no held-out row, and its own test rows would be lost for training. */
const OWN_TEST_ROWS = '10';

/** Each list has murmur, the trees and the linear model. */
type Result = Readonly<Record<'scores' | 'losses', readonly number[]>> & { readonly seconds: number };

const { values, positionals } = commandLine(HELP, {
  allowPositionals: true,
  options: { seed: { type: 'string', default: '101' }, runs: { type: 'string', default: '1' } },
});
const chosen = Object.entries(TABLES).filter(([name]) => positionals.length === 0 || positionals.includes(name));
if (chosen.length < positionals.length) throw new Error(`Choose tables among ${Object.keys(TABLES).join(', ')}.`);
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, i) => wholeNumber('seed', values.seed) + i);
const python = installScikitLearn();
// Ctrl-C ends the running command. This process stays to remove the cluster.
process.on('SIGINT', () => undefined);

/** Trains in a new embedded cluster. */
function measure({ label, task }: PublicTable, [header = [], ...rows]: readonly string[][], seed: number): Result {
  const cwd = mkdtempSync(join(tmpdir(), 'quality-'));
  const env = {
    ...process.env,
    HOME: cwd,
    MURMURATION_CACHE: cwd,
    KUBECONFIG: undefined,
    KUBERNETES_SERVICE_HOST: undefined,
  };
  const options = { cwd, env, encoding: 'utf8', maxBuffer: 2 ** 26 } as const;
  const murmur = (...words: string[]): string => execFileSync(process.execPath, [MAIN, ...words], options);
  const split = splitRows(rows.length, { seed, testRows: Math.floor(rows.length / 5) });
  for (const part of ['train', 'test'] as const)
    writeFileSync(join(cwd, `${part}.csv`), [header, ...Array.from(split[part], (row) => rows[row])].join('\n'));
  try {
    const began = performance.now();
    const flags = ['--name', 'table', '--label', label, '--task', task, '--test-rows', OWN_TEST_ROWS];
    const { version } = JSON.parse(murmur('train', 'train.csv', ...flags, '-o', 'json'));
    const seconds = (performance.now() - began) / 1000;
    const input = murmur('predict', 'table', '--version', version.cid, '--file', 'test.csv', '-o', 'json');
    const compare = [join(import.meta.dirname, 'compare.py'), task, 'train.csv', 'test.csv'];
    return { seconds, ...JSON.parse(execFileSync(python, compare, { ...options, input })) };
  } finally {
    murmur('down');
    rmSync(cwd, { recursive: true });
  }
}

const mean = (all: readonly number[]): number => all.reduce((sum, one) => sum + one, 0) / all.length;
const shown = (value: number): string => (Number.isNaN(value) ? '' : value.toFixed(3));

function figuresOf(results: readonly Result[]): string[] {
  const means = (of: 'scores' | 'losses') => [0, 1, 2].map((i) => mean(results.flatMap((one) => one[of][i] ?? [])));
  const [ours = 0, trees = 0, linear = 0] = means('scores');
  return [
    ...[ours, trees, linear, ours - trees, ...means('losses')].map(shown),
    mean(results.map(({ seconds }) => seconds)).toFixed(0),
  ];
}

const measured = chosen.map(([name, table]) => {
  const cells = cellsOf(table, python);
  const results = seeds.map((seed) => measure(table, cells, seed));
  const line = [name, name in TUNING ? 'yes' : 'no', String(cells.length - 1), ...figuresOf(results)];
  console.error(line.join(' | '));
  return { line, results };
});
console.log(
  grid(
    [
      'table',
      'tuned on',
      'rows',
      'murmur',
      'trees',
      'linear',
      'murmur - trees',
      'log loss',
      'of trees',
      'of linear',
      's',
    ],
    [...measured.map(({ line }) => line), ['mean', '', '', ...figuresOf(measured.flatMap(({ results }) => results))]],
  ),
);
