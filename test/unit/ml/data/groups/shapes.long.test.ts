import { describe, expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS, findColumns } from '../../../../../src/ml/data/index.ts';
import { scratch } from '../read-data.ts';
import { csvOf, IDS, independentOf, type Row, visitsOf } from './made-up.ts';

const find = (rows: readonly Row[]) =>
  findColumns(csvOf(rows), 'rows.csv', { format: 'auto', label: 'ill' }, { limits: DEFAULT_DATA_LIMITS, scratch });

describe('a column whose name says nothing', () => {
  it('is found and left out if it names patients, however they are numbered and ordered', async () => {
    const sizes = [
      [40, [5, 5]],
      [150, [2, 2]],
      [300, [1, 4]],
      [60, [5, 40]],
      [3000, [2, 5]],
    ] as const;
    const missed: string[] = [];
    let seed = 0;
    for (const [style, id] of Object.entries(IDS))
      for (const [patients, visits] of sizes)
        for (const marks of ['fixed', 'noisy'] as const)
          for (const isShuffled of [false, true]) {
            const found = await find(visitsOf({ column: 'q', id, patients, visits, marks, isShuffled, seed: seed++ }));
            if (found.group !== 'q' || found.ignored?.join() !== 'q')
              missed.push(JSON.stringify({ style, patients, marks, isShuffled, found }));
          }
    expect(missed).toEqual([]);
  });

  it('stays a feature if it has ages, postcodes, products or hospitals', async () => {
    const kinds = [
      { rows: 3000, values: 200, cell: (n: number) => 10_115 + 37 * n },
      { rows: 1000, values: 150, cell: (n: number) => `SW${n} ${n % 9}AB` },
      { rows: 3000, values: 300, cell: (n: number) => `A-${1000 + n}` },
      { rows: 20_000, values: 1500, cell: (n: number) => 400_000 + n },
      { rows: 4000, values: 12, cell: (n: number) => `H${n}` },
      { rows: 12_000, values: 40, cell: (n: number) => n + 1 },
      { rows: 150, values: 20, cell: (n: number) => n + 1 },
    ];
    const alarms: string[] = [];
    let seed = 0;
    for (const kind of kinds)
      for (const isSorted of [false, true])
        for (let turn = 0; turn < 5; turn++) {
          const found = await find(independentOf({ ...kind, column: 'q', isSorted, seed: seed++ }));
          if (Object.keys(found).length > 0) alarms.push(JSON.stringify({ ...kind, isSorted, found }));
        }
    expect(alarms).toEqual([]);
  });

  it('is found in 200,000 shuffled rows, of which a random sample would have hardly any repeats', async () => {
    const rows = visitsOf({ column: 'q', id: IDS.scattered, patients: 100_000, visits: [2, 2], isShuffled: true });
    expect(await find(rows)).toMatchObject({ group: 'q', ignored: ['q'] });
  });
});
