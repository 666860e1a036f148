import { seeded } from '../../../../../src/lib/base/index.ts';

export type Row = Readonly<Record<string, string | number>>;

/** Made-up loans. `outcome`, `grade` and `limit` follow from `income`, `debt` and `region`. */
export function loans(seed = 1, rows = 200): Row[] {
  const random = seeded(seed);
  return Array.from({ length: rows }, (_, i) => {
    const [a, b] = [2 * random() - 1, 2 * random() - 1];
    const worth = a - b + 0.5 * ((i % 3) - 1);
    return {
      income: Math.round(3000 + 800 * a),
      debt: Math.round(900 + 250 * b),
      region: ['east', 'north', 'south'][i % 3]!,
      opened: `2024-03-${10 + (i % 19)}`,
      age: i % 7 === 0 ? '' : 20 + (i % 40),
      stamp: 1_700_000_000 + (i % 11),
      outcome: worth > 0 ? 'repaid' : 'late',
      grade: worth > 0.4 ? 'good' : worth > -0.4 ? 'fair' : 'poor',
      limit: Math.round(20_000 + 4000 * worth),
    };
  });
}

/** @param header the columns to write, with commas between them */
export const csv = (header: string, rows: readonly Row[] = loans()): Buffer =>
  Buffer.from([header, ...rows.map((row) => header.split(',').map((name) => row[name]))].join('\n'));

/** Rows that are in no file, with the features of a header that ends with the label. */
export const asked = (header: string): Row[] =>
  loans(99, 8).map((row) =>
    Object.fromEntries(
      header
        .split(',')
        .slice(0, -1)
        .map((name) => [name, row[name]!]),
    ),
  );
