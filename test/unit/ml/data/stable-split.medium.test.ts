import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hasSameRanks } from '../../../../src/api/index.ts';
import { seeded, shuffle } from '../../../../src/lib/base/index.ts';
import {
  keysOf,
  readTable,
  type SplitBasis,
  splitRows,
  stableSplit,
  withoutRepeats,
} from '../../../../src/ml/data/index.ts';
import type { StableSplitOptions } from '../../../../src/ml/data/stable-split.ts';

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/** Categories, the fill value and the origin of the timestamps all depend on which rows are exported. */
function exported(ids: readonly number[], labels = 1, isSwapped = false) {
  const random = seeded(labels);
  const rows = ids.map((id) => [
    id % 7 === 0 ? '' : id * 1.5,
    `town${Math.floor(id / 100) + (id % 2)}`,
    1_700_000_000 + 3 * id,
  ]);
  const lines = [['size', 'town', 'seen'], ...rows].map((cells, at) =>
    [...(isSwapped ? cells.toReversed() : cells), at === 0 ? 'label' : random() < 0.5 ? 'a' : 'b'].join(),
  );
  return readTable(Buffer.from(lines.join('\n')), 'rows.csv', { format: 'csv', missing: 'fill' });
}

const SIZES = { seed: 42, testRows: 40, validationRows: 20 };
const split = async (ids: readonly number[], options: Partial<StableSplitOptions> = {}) =>
  stableSplit(await exported(ids), { ...SIZES, basis: 'none', ...options });

const step = fc.record({
  from: fc.nat(200),
  rows: fc.integer({ min: 150, max: 400 }),
  repeated: fc.nat(300),
  order: fc.nat(),
  isSwapped: fc.boolean(),
  sizes: fc.record({ seed: fc.nat(2), testRows: fc.integer({ min: 20, max: 50 }), validationRows: fc.nat(30) }),
});

describe('a split that continues another', () => {
  it('never holds out a row that was trained on, however exports and specs follow each other', async () => {
    let [steps, resets] = [0, 0];
    const property = fc.asyncProperty(fc.array(step, { minLength: 3, maxLength: 6 }), async (life) => {
      const trained = new Set<number | undefined>();
      let basis: SplitBasis = 'none';
      for (const { from, rows, repeated, order, isSwapped, sizes } of life) {
        const copies = range(0, repeated).map((i) => from + (i % 100));
        const ids = [...shuffle(Int32Array.of(...range(from, from + rows), ...copies), seeded(order))];
        const table = await exported(ids, order, isSwapped);
        const result = stableSplit(table, { ...sizes, basis });
        const { test, validation, train, summary } = result;
        steps++;
        if (typeof basis === 'object' && !hasSameRanks(basis, summary.record)) {
          resets++;
          trained.clear();
        }
        for (const row of train) trained.add(ids[row]);
        expect([...test, ...validation].filter((row) => trained.has(ids[row]))).toEqual([]);
        expect(summary.isShort).toBe(test.length !== sizes.testRows || validation.length !== sizes.validationRows);
        if (basis === 'none') expect(summary.isShort).toBe(false);
        basis = summary.record;
        // A validator that joins knows only the record.
        expect(stableSplit(table, { ...sizes, basis })).toEqual(result);
      }
    });
    await fc.assert(property, { seed: 38, numRuns: 30 });
    expect(resets).toBeLessThan(steps / 4);
  });

  it('keeps the written numbers, and trains on all other rows, when rows are added', async () => {
    const { summary } = await split(range(0, 200));
    const { test, validation, train } = await split(range(0, 500), { basis: summary.record });
    expect([test.length, validation.length, train.length]).toEqual([40, 20, 440]);
  });

  it('starts again with other ranks if only rows that were trained on are left', async () => {
    const first = await split(range(0, 300));
    const { summary } = await split([...first.train], { basis: first.summary.record });
    expect(summary).toMatchObject({ testRows: 40, record: { resets: 1 } });
  });

  it('keeps a split by position until the rows change', async () => {
    const ids = range(0, 300);
    const first = await split(ids, { basis: 'position' });
    const basis = first.summary.record;
    expect(first.test).toEqual(splitRows(300, SIZES).test);
    expect(await split(ids, { basis })).toEqual(first);
    expect((await split(ids.toReversed(), { basis })).summary.record.position).toBeUndefined();
  });

  it('takes rows only from those that a split by position has held out when the spec changes', async () => {
    const first = await split(range(0, 300), { isConstant: true, validationRows: 0 });
    const next = await split(range(0, 300), { isConstant: true, seed: 1, basis: first.summary.record });
    expect([...next.test, ...next.validation]).toEqual([...first.test]);
    expect(next.summary).toMatchObject({ testRows: 26, validationRows: 14, isShort: true, isByPosition: false });
  });
});

describe('repeated rows', () => {
  it('are all learned if there are few different ones, which the summary says', async () => {
    const { train, summary } = await split(range(0, 400).map((i) => i % 8));
    expect(new Set(train.map((row) => row % 8)).size).toBe(8);
    expect(summary.hasRepeats).toBe(true);
  });

  it('do not fill the test rows with one frequent row', async () => {
    const [frequent = 0] = (await split(range(0, 300), { testRows: 1 })).test;
    const ids = [...range(0, 300), ...range(0, 100).fill(frequent)];
    expect(new Set((await split(ids)).test.map((row) => ids[row]!)).size).toBeGreaterThan(30);
  });

  it('are left out of another table', async () => {
    const own = await exported(range(90, 120));
    const left = withoutRepeats(own, await exported(range(0, 100), 2), Int32Array.from(range(0, 95)));
    expect(left.labels).toEqual(own.labels.slice(5));
    expect(left.read(Int32Array.of(0))).toEqual(own.read(Int32Array.of(5)));
  });
});

it('computes the keys and ranks that stored splits refer to', async () => {
  expect([
    keysOf(await exported(range(0, 200)))[1],
    (await split(range(0, 200))).summary.record,
  ]).toMatchInlineSnapshot(`
    [
      4176453982981589,
      {
        "columns": "790079fcb2dc4a7f",
        "limit": 1466397367651325,
        "resets": 0,
        "seed": 42,
      },
    ]
  `);
});
