/** One run of the benchmark: `murmur train` and its peers learn from the same rows, and are scored on the same fresh ones. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TrainingSpec } from '../../src/api/index.ts';
import { readTable, tableSpecOf } from '../../src/ml/data/index.ts';
import { heldOutRows } from '../../src/ml/learning/thread/held-out-rows.ts';
import { divided } from './fresh-rows.ts';
import type { Cells, PublicTable } from './public-tables.ts';

const MAIN = join(import.meta.dirname, '../../src/cli/main.ts');
const MODEL = 'table';

export interface Workplace {
  /** An empty folder, for the files and the embedded cluster. */
  readonly folder: string;
  /** The Python programs that have these packages. */
  readonly scikitLearn: string;
  readonly autoGluon: string | undefined;
}

/** Scores are the accuracy or R². */
export interface Run {
  /** On the fresh rows. */
  readonly scores: Readonly<Partial<Record<'murmur' | 'trees' | 'linear' | 'autogluon', number>>>;
  /** What `train` has printed for its own held-out rows. */
  readonly reported: { readonly value: number; readonly low: number; readonly high: number };
  /** From no cluster to the result. */
  readonly seconds: number;
}

/** Trains in a new embedded cluster, with default settings. */
export async function measure(table: PublicTable, cells: Cells, seed: number, workplace: Workplace): Promise<Run> {
  const { folder, scikitLearn, autoGluon } = workplace;
  const env = {
    ...process.env,
    HOME: folder,
    MURMURATION_CACHE: folder,
    KUBECONFIG: undefined,
    KUBERNETES_SERVICE_HOST: undefined,
  };
  const run = (program: string, ...words: string[]): string =>
    execFileSync(program, words, { cwd: folder, env, encoding: 'utf8', maxBuffer: 2 ** 26 });
  const murmur = (...words: string[]) => JSON.parse(run(process.execPath, MAIN, ...words, '-o', 'json'));
  const write = (name: string, rows: Cells['rows']): void =>
    writeFileSync(join(folder, name), csvOf([cells.header, ...rows]));

  const { given, fresh } = divided(cells, table, seed);
  write('given.csv', given);
  write('fresh.csv', fresh);
  const way = [...(table.group ? ['--group', table.group] : []), ...(table.time ? ['--time', table.time] : [])];
  const train = ['train', 'given.csv', '--name', MODEL, '--label', table.label, '--task', table.task, ...way];
  const testRows = await testRowsOf(murmur(...train, '--dry-run').spec, join(folder, 'given.csv'), given.length);
  write(
    'learned.csv',
    given.filter((_, row) => !testRows.has(row)),
  );

  const metric = table.task === 'regression' ? 'r2' : 'accuracy';
  let ours: Run;
  try {
    const began = performance.now();
    const trained = murmur(...train);
    const seconds = (performance.now() - began) / 1000;
    if (trained.testRows !== testRows.size) throw new Error('The peers would not learn from the same rows as murmur.');
    const evaluation = murmur('evaluate', MODEL, 'fresh.csv');
    const reported = { value: trained.metrics[metric], ...trained.intervals[metric] };
    ours = { scores: { murmur: evaluation.metrics[metric].value }, reported, seconds };
  } finally {
    run(process.execPath, MAIN, 'down', '--yes');
  }

  const peers = (python: string, ...flags: string[]): Run['scores'] =>
    JSON.parse(run(python, join(import.meta.dirname, 'peers.py'), table.task, 'learned.csv', 'fresh.csv', ...flags));
  const scores = {
    ...ours.scores,
    ...peers(scikitLearn, ...way),
    ...(autoGluon !== undefined && peers(autoGluon, ...way, '--autogluon', String(ours.seconds))),
  };
  return { ...ours, scores };
}

/** The numbers of the rows that the validators of a new Model hold out for its metrics. */
async function testRowsOf(modelSpec: unknown, file: string, rows: number): Promise<ReadonlySet<number>> {
  const spec = TrainingSpec.parse(modelSpec);
  const table = await readTable(readFileSync(file), file, tableSpecOf(spec.data, spec.task));
  if (table.rows !== rows) throw new Error(`murmur reads ${table.rows} of the ${rows} rows.`);
  const model = { uid: MODEL, name: MODEL, spec, probeSeed: 0 };
  return new Set(heldOutRows(table, { model, split: 'none' }).test);
}

const quoted = (cell: string): string => (/[",\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
const csvOf = (rows: Cells['rows']): string => rows.map((row) => `${row.map(quoted).join(',')}\n`).join('');
