import { seeded, shuffle } from '../../src/lib/base/index.ts';
import { partitionRows } from '../../src/ml/data/split.ts';

export interface Query {
  readonly text: string;
  readonly category: string;
}

export const PARTITIONS = ['iid', 'byLabel'] as const;
export type Partition = (typeof PARTITIONS)[number];

/** Parses a file of Banking77. Texts may be quoted, and then have commas and line breaks. */
export function parseQueries(csv: string): readonly Query[] {
  const rows = [...csv.matchAll(/(?:"((?:[^"]|"")*)"|([^",\r\n]*)),([^\r\n]+)/g)].slice(1);
  return rows.map(([, quoted, plain = '', category = '']) => ({
    text: (quoted?.replaceAll('""', '"') ?? plain).trim(),
    category,
  }));
}

export const csvOf = (queries: readonly Query[]): string =>
  `text,category\n${queries.map(({ text, category }) => `"${text.replaceAll('"', '""')}",${category}\n`).join('')}`;

/** Row numbers. Each row is either shared or in one part. */
export interface Division {
  readonly shared: readonly number[];
  readonly parts: readonly (readonly number[])[];
}

/** Takes the same number of shared rows from each class, and divides the others. */
export function divide(labels: readonly number[], sharedPerClass: number, partition: Partition, of: number): Division {
  const order = [...shuffle(Int32Array.from(labels.keys()), seeded(1))];
  const classes = [...Map.groupBy(order, (row) => labels[row]).values()];
  const shared = new Set(classes.flatMap((rows) => rows.slice(0, sharedPerClass)));
  const own = Int32Array.from(order.filter((row) => !shared.has(row)));
  const parts = Array.from({ length: of }, (_, index) => [
    ...partitionRows(own, Int32Array.from(labels), partition, { index, of }),
  ]);
  return { shared: [...shared], parts };
}
