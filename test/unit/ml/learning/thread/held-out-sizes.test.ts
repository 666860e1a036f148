import { describe, expect, it } from 'vitest';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../../src/api/index.ts';
import { readTable, type SplitBasis } from '../../../../../src/ml/data/index.ts';
import { heldOutRows } from '../../../../../src/ml/learning/thread/held-out-rows.ts';

async function heldOut(rows: number, data: object = {}, split: SplitBasis = 'none') {
  const written = WrittenSpec.parse({ data: { source: { configMap: { name: 'rows' } }, ...data } });
  const model = { uid: 'uid', name: 'one', probeSeed: 7, spec: TrainingSpec.parse(completeSpec(written)) };
  const text = ['x,label', ...Array.from({ length: rows }, (_, row) => `${row},${row % 2}`)].join('\n');
  return heldOutRows(await readTable(Buffer.from(text), 'rows', { format: 'auto' }), { model, split });
}
const sizesOf = ({ test, validation, train }: Awaited<ReturnType<typeof heldOut>>) =>
  [test, validation, train].map(({ length }) => length);

describe('the test, validation and training rows of a Model that does not say how many', () => {
  it.each([
    [30, [6, 4, 20]],
    [400, [80, 50, 270]],
    [20_000, [2000, 1800, 16_200]],
  ])('are shares of %i rows', async (rows, sizes) => {
    expect(sizesOf(await heldOut(rows))).toEqual(sizes);
  });

  it('take most of a public file on which nobody trains', async () => {
    expect(sizesOf(await heldOut(500, { partition: 'own' }))).toEqual([250, 125, 125]);
  });

  it('stay apart in larger exports, which are not said to have too few', async () => {
    const first = await heldOut(1000);
    for (const rows of [1100, 1500, 2000, 3000, 5000]) {
      const { test, validation, summary } = await heldOut(rows, {}, first.summary.record);
      expect([...test, ...validation].filter((row) => first.train.includes(row))).toEqual([]);
      expect([test.length > 0.17 * rows, summary.isShort], `${rows} rows`).toEqual([true, false]);
    }
  });
});
