import { readFileSync } from 'node:fs';
import { seeded, shuffle } from '../../src/lib/base/random.ts';
import type { Dataset } from '../../src/ml/data/dataset.ts';
import {
  applyScaling,
  judgedRows,
  partitionRows,
  type Rows,
  referenceRows,
  scalingOf,
  splitRows,
} from '../../src/ml/data/split.ts';
import { readTable } from '../../src/ml/data/tables.ts';
import { type ScaledTable, Softmax, type StepOptions } from './linear.ts';

/** A data set, scaled and split as in validators. */
export interface Prepared {
  readonly table: ScaledTable;
  readonly train: Rows;
  readonly test: Rows;
  readonly validation: Rows;
}

const FILES = {
  digits: { classes: 10, testRows: 360, scale: 16, missing: 'refuse' },
  spambase: { classes: 2, testRows: 461, scale: undefined, missing: 'drop' },
} as const;

export async function bundled(name: keyof typeof FILES): Promise<Prepared> {
  const file = `${name}.csv.gz`;
  const { classes, testRows, scale, missing } = FILES[name];
  const bytes = readFileSync(new URL(`../../data/${file}`, import.meta.url));
  const table = await readTable(bytes, file, { format: 'csv', label: 'last', classes, missing });
  return prepare(table, classes, testRows, scale);
}

/** @param label name or number of the label column. Default: the last one */
export async function fromFile(path: string, label = 'last'): Promise<Prepared> {
  const table = await readTable(readFileSync(path), path, { format: 'auto', label, classes: 1000 });
  const classes = Int32Array.from(table.labels).reduce((most, one) => Math.max(most, one), 0) + 1;
  return prepare(table, classes, Math.floor(table.rows / 10), undefined);
}

function prepare(read: Dataset, classes: number, testRows: number, scale: number | undefined): Prepared {
  const { rows, columns } = read;
  const labels = Int32Array.from(read.labels);
  const { test, train } = splitRows(rows, { seed: 42, testRows });
  const features = read.read(Int32Array.from({ length: rows }, (_, row) => row));
  applyScaling(features, scalingOf(read, train, scale));
  return { table: { features, labels, rows, columns, classes }, train, test, validation: referenceRows(train, 7) };
}

export type Partition = 'iid' | 'byLabel';

/**
 * Creates softmax trainers, one per part of the training rows.
 * @param rolled number of trainers with wrong labels, which are the last ones
 */
export function softmaxes(
  data: Prepared,
  of: number,
  partition: Partition,
  options: StepOptions,
  rolled = 0,
): readonly Softmax[] {
  const { labels, classes } = data.table;
  const task = { ...data, validation: judgedRows(data.validation, partition) };
  const wrong = { ...task, table: { ...data.table, labels: labels.map((label) => (label + 1) % classes) } };
  // The last ones may be attackers. Shuffle the parts, so that the honest validators have data of all labels.
  const parts = Int32Array.from({ length: of }, (_, index) => index);
  if (partition !== 'iid') shuffle(parts, seeded(42));
  return Array.from(parts, (part, index) => {
    const rows = partitionRows(data.train, labels, partition, { index: part, of });
    return new Softmax(index < of - rolled ? task : wrong, rows, options, seeded(1000 + index));
  });
}
