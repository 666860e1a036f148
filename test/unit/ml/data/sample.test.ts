import { expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/random.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { Batches } from '../../../../src/ml/data/sample.ts';

/** A table whose rows hold their own number twice, and have it as label. */
function numbered(rows: number): { readonly table: Dataset; readonly reads: number[] } {
  const reads: number[] = [];
  const table: Dataset = {
    rows,
    columns: 2,
    shape: [2],
    classes: rows,
    labels: Int32Array.from({ length: rows }, (_, row) => row),
    kind: 'float32',
    read: (asked) => {
      reads.push(asked.length);
      return Float32Array.from({ length: 2 * asked.length }, (_, i) => asked[i >> 1]!);
    },
    close: () => undefined,
  };
  return { table, reads };
}

it('takes every row once in each epoch, and reads a small table only once', () => {
  const { table, reads } = numbered(10);
  const rows = Int32Array.of(1, 3, 5, 7, 8, 9);
  const scaling = { offset: Float32Array.of(1, 0), factor: Float32Array.of(1, 10) };
  const batches = new Batches(table, rows, scaling, 2, seeded(1));
  const epochs = Array.from({ length: 3 }, () => {
    const seen = Array.from({ length: 3 }, () => {
      const { features, labels } = batches.next();
      expect([...features]).toEqual([...labels].flatMap((row) => [row - 1, 10 * row]));
      return [...labels];
    });
    return seen.flat();
  });
  for (const epoch of epochs) expect(epoch.toSorted((a, b) => a - b)).toEqual([...rows]);
  expect(epochs[1]).not.toEqual(epochs[0]);
  expect(reads).toEqual([6]);
});
