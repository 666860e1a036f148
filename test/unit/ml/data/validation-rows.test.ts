import { describe, expect, it } from 'vitest';
import { defaultValidationRows, holdOut, memoryTable } from '../../../../src/ml/data/index.ts';

/** The values that are held out, of a table with one column. */
function heldOut(values: readonly number[], count = defaultValidationRows(values.length), seed = 42) {
  const rows = { features: Float32Array.from(values), labels: new Int32Array(values.length) };
  const table = memoryTable(rows, { shape: [1], columns: 1, classes: 2 });
  const { train, validation } = holdOut(table, Int32Array.from(values.keys()), count, seed);
  const valuesOf = (part: Int32Array): number[] => [...part].map((row) => values[row]!);
  return { train: valuesOf(train), validation: valuesOf(validation) };
}
const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

describe('validation rows', () => {
  it('are a tenth of the rows, at most 2000, and leave a row to train on', () => {
    expect([1, 2, 100, 1_000_000].map(defaultValidationRows)).toEqual([0, 1, 10, 2000]);
  });

  it('are not trained on, and depend on the seed', () => {
    const { train, validation } = heldOut(range(1000));
    expect(validation).toHaveLength(100);
    expect([...train, ...validation].sort((a, b) => a - b)).toEqual(range(1000));
    expect(heldOut(range(1000), 100, 43).validation).not.toEqual(validation);
  });

  it('hardly include rows that were trained on before the table was reordered and grew', () => {
    const before = new Set(heldOut(range(5000)).train);
    const { validation } = heldOut(range(6000).reverse());
    // With a choice by position, three quarters of them would.
    expect(validation.filter((value) => before.has(value)).length).toBeLessThan(validation.length / 20);
  });

  it('take a share of equal rows, not all of them', () => {
    const { train, validation } = heldOut(range(1000).map((i) => i % 4));
    expect([new Set(train).size, new Set(validation).size, validation.length]).toEqual([4, 4, 100]);
  });
});
