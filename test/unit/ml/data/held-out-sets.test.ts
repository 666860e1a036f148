import { expect, it } from 'vitest';
import { hasSameRanks } from '../../../../src/api/index.ts';
import { GIVEN_SETS, withoutOverlap } from '../../../../src/ml/data/given-split.ts';
import { readTable, stableSplit } from '../../../../src/ml/data/index.ts';

it('trains on no row that a test file or a validation file has too', () => {
  const { train, validation, test } = GIVEN_SETS;
  const keys = Float64Array.of(10, 20, 30, 20, 30, 30);
  const sets = Float64Array.of(train, train, train, validation, validation, test);
  expect(withoutOverlap(keys, sets, Int32Array.of(0, 1, 2, 3, 4, 5))).toEqual({
    train: Int32Array.of(0),
    validation: Int32Array.of(3),
    test: Int32Array.of(5),
  });
});

it.each([
  ['Patient', true],
  ['hospital', false],
])('a split by the column %s continues one by the column patient: %s', async (column, continues) => {
  const lines = Array.from({ length: 200 }, (_, row) => `${1.5 * row},${row % 2}`);
  const read = await readTable(Buffer.from(['size,label', ...lines].join('\n')), 'rows.csv', { format: 'csv' });
  const table = {
    ...read,
    splitBy: { kind: 'group', values: Float64Array.from(lines, (_, row) => row % 50) },
  } as const;
  const sizes = { seed: 42, testRows: 40, validationRows: 20 };
  const { record } = stableSplit(table, { ...sizes, basis: 'none', column: 'patient' }).summary;
  expect(hasSameRanks(stableSplit(table, { ...sizes, basis: record, column }).summary.record, record)).toBe(continues);
});
