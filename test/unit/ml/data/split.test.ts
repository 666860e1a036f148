import { tmpdir } from 'node:os';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { TableBuilder } from '../../../../src/ml/data/dataset.ts';
import { DataError } from '../../../../src/ml/data/errors.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/files/limits.ts';
import { safe } from '../../../../src/ml/data/index.ts';
import {
  applyScaling,
  judgedRows,
  partitionRows,
  REFERENCE_ROWS,
  referenceRows,
  scalingOf,
  splitRows,
} from '../../../../src/ml/data/split.ts';
import { digits, featuresOf } from '../learning/fleet.ts';

const split = { seed: 42, testRows: 360 };

describe('splitRows', () => {
  it('always holds out the same 360 of the 1797 digits', () => {
    const first = splitRows(1797, split);
    expect(first.test.length).toBe(360);
    expect(first.train.length).toBe(1437);
    expect(new Set([...first.test, ...first.train]).size).toBe(1797);
    expect(splitRows(1797, split)).toEqual(first);
    expect(splitRows(1797, { ...split, seed: 43 }).test).not.toEqual(first.test);
  });

  it('refuses to hold out all rows', () => {
    expect(() => splitRows(360, split)).toThrow(DataError);
  });
});

describe('partitionRows', async () => {
  const table = await digits();
  const { train } = splitRows(table.rows, split);

  it.each(['iid', 'byLabel'] as const)('%s parts are disjoint, contain all rows and have equal sizes', (partition) => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 40 }), (of) => {
        const parts = Array.from({ length: of }, (_, index) =>
          partitionRows(train, table.labels, partition, { index, of }),
        );
        const sizes = parts.map((part) => part.length);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
        expect(parts.flatMap((part) => [...part]).sort()).toEqual([...train].sort());
      }),
      { numRuns: 20 },
    );
  });

  it('byLabel gives each of four validators two to four digits, iid all ten', () => {
    const labels = (partition: 'iid' | 'byLabel', index: number) =>
      new Set([...partitionRows(train, table.labels, partition, { index, of: 4 })].map((row) => table.labels[row]))
        .size;
    for (let index = 0; index < 4; index++) {
      expect(labels('byLabel', index)).toBeLessThanOrEqual(4);
      expect(labels('iid', index)).toBe(10);
    }
  });

  it('own returns all rows, and more validators than rows are refused', () => {
    expect(partitionRows(train, table.labels, 'own', { index: 2, of: 4 })).toEqual(train);
    expect(() => partitionRows(train.slice(0, 3), table.labels, 'iid', { index: 0, of: 4 })).toThrow(/too few/);
    expect(() => partitionRows(train, table.labels, 'iid', { index: 4, of: 4 })).toThrow(RangeError);
  });
});

describe('the reference set', () => {
  it('is the same for all validators, depends on the seed, and has no held-out rows', () => {
    const { train, test } = splitRows(1797, split);
    const validation = referenceRows(train, 7);
    expect(validation.length).toBe(REFERENCE_ROWS);
    expect(referenceRows(train, 7)).toEqual(validation);
    expect(referenceRows(train, 8)).not.toEqual(validation);
    expect([...validation].filter((row) => test.includes(row))).toEqual([]);
  });
});

describe('judgedRows', () => {
  const validation = Int32Array.from({ length: 200 }, (_, row) => row);

  it('are 64 if all validators have the same kind of data, 24 with convolutions, else the whole reference set', () => {
    expect(judgedRows(validation, 'iid')).toHaveLength(64);
    expect(judgedRows(validation, 'iid', true)).toHaveLength(24);
    expect(judgedRows(validation, 'byLabel', true)).toHaveLength(200);
  });
});

describe('scaling', () => {
  it('divides by the scale, or standardises by the training rows', () => {
    const builder = new TableBuilder(
      { file: safe`a table`, shape: [2], classes: 2, kind: 'float32' },
      { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() },
    );
    for (const row of [
      [2, 5],
      [4, 5],
      [99, 7],
    ]) {
      builder.next.set(row);
      builder.add(0);
    }
    const table = builder.finish();
    const halves = featuresOf(table);
    applyScaling(halves, scalingOf(table, Int32Array.of(0, 1), 2));
    expect([...halves]).toEqual([1, 2.5, 2, 2.5, 49.5, 3.5]);
    const standard = featuresOf(table);
    applyScaling(standard, scalingOf(table, Int32Array.of(0, 1), undefined));
    // A constant column becomes zero instead of dividing by zero.
    expect([...standard]).toEqual([-1, 0, 1, 0, 96, 0]);
  });
});
