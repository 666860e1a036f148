import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readTable, tableSpecOf } from '../../src/ml/data/index.ts';
import type { Evaluation } from '../../src/ml/learning/index.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { runFleet, specOf, type Table } from './fleet.ts';
import { installScikitLearn, referenceScore } from './reference.ts';

const HELP = `Measures the version that a fleet with default settings serves, beside its weights in training and scikit-learn.

    node bench/quality/defaults.ts [FILE] [--label COLUMN] [--ignore COLUMN] [--regression] [--seed N] [--runs N] [--exchanges N]

  FILE             a table. Default: the built-in dataset spambase. Rows with missing cells are dropped
  --label COLUMN   its label column
  --ignore COLUMN  a column to leave out; can be repeated
  --regression     the label is a quantity. The figures are R² instead of accuracy
  --seed N         seed of the first run, for the split and the first weights (default 101)
  --runs N         number of runs, each with the next seed (default 5)
  --exchanges N    exchanges of each validator (default 3000)
  --no-reference   leave out scikit-learn, which needs python3
  --help           show this help`;

const { values, positionals } = commandLine(HELP, {
  allowPositionals: true,
  allowNegative: true,
  options: {
    label: { type: 'string' },
    ignore: { type: 'string', multiple: true },
    regression: { type: 'boolean', default: false },
    seed: { type: 'string', default: '101' },
    runs: { type: 'string', default: '5' },
    exchanges: { type: 'string', default: '3000' },
    reference: { type: 'boolean', default: true },
  },
});
const [file = join(import.meta.dirname, '../../data/spambase.csv.gz')] = positionals;
const table: Table = {
  name: basename(file),
  bytes: readFileSync(file),
  data: { label: values.label, ignore: values.ignore, missing: 'drop' },
  ...(values.regression ? { task: 'regression' } : {}),
};
const dataset = await readTable(table.bytes, table.name, tableSpecOf(specOf(table, 0, 1).data, table.task));
const python = values.reference ? installScikitLearn() : undefined;
const backend = await loadBackend('wasm', () => undefined);
const scoreOf = ({ accuracy, metrics }: Evaluation): number => metrics?.r2 ?? accuracy;

const rows: (readonly number[])[] = [];
const firstSeed = wholeNumber('seed', values.seed);
for (let run = 0; run < wholeNumber('runs', values.runs); run++) {
  const spec = specOf(table, firstSeed + run, Math.floor(dataset.rows / 5));
  const { served, servedUpdates, training } = await runFleet(
    backend,
    table,
    spec,
    wholeNumber('exchanges', values.exchanges),
  );
  const scores = training.map(scoreOf);
  const reference = python === undefined ? Number.NaN : referenceScore(python, dataset, spec);
  rows.push([scoreOf(served), scores.at(-1) ?? Number.NaN, Math.max(...scores), reference]);
  console.error(`seed ${firstSeed + run}: the served weights have ${servedUpdates} updates`);
}
const means = (rows[0] ?? []).map((_, at) => rows.reduce((sum, row) => sum + (row[at] as number), 0) / rows.length);
const cells = (name: string, row: readonly number[]): string[] => [
  name,
  ...row.map((value) => (Number.isNaN(value) ? '' : value.toFixed(3))),
];
console.log(
  grid(
    [
      'seed',
      'served',
      'last weights',
      'highest during the run',
      values.regression ? 'MLPRegressor' : 'LogisticRegression',
    ],
    [...rows.map((row, run) => cells(String(firstSeed + run), row)), cells('mean', means)],
  ),
);
