import { seeded, shuffle } from '../../../../../src/lib/base/index.ts';

/** Made-up tables with and without repeated patients. */

export type Row = Readonly<Record<string, string | number>>;

export const csvOf = (rows: readonly Row[]): Buffer =>
  Buffer.from([Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))].join('\n'));

export function dice(seed: number) {
  const random = seeded(seed);
  const normal = (): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const between = (least: number, most: number): number => least + Math.floor(random() * (most - least + 1));
  const shuffled = (rows: readonly Row[]): Row[] =>
    Array.from(shuffle(Int32Array.from(rows.keys()), random), (at) => rows[at] as Row);
  return { random, normal, between, shuffled };
}

/** Ways to name the patient with this number. */
export const IDS = {
  counted: (n: number) => n + 1,
  from1001: (n: number) => 1001 + n,
  scattered: (n: number) => 1_000_000 + ((n * 7_654_321) % 8_999_993),
  code: (n: number) => `P${String(n).padStart(4, '0')}`,
  hash: (n: number) => `x${(Math.imul(n + 1, 0x9e3779b1) >>> 0).toString(16)}`,
  name: (n: number) => `${NAMES[n % 16]} ${NAMES[(n >> 4) % 16]}${'sonmanbergwood'.slice((n >> 8) % 14)}`,
};
const NAMES = 'Ada Ben Cem Dan Eva Fay Gus Hal Ida Jon Kim Lea Max Ned Ola Pia'.split(' ');

export interface Visits {
  readonly column?: string;
  readonly id?: (n: number) => string | number;
  readonly patients?: number;
  /** The number of the first patient. Each has the same rows in every table. */
  readonly from?: number;
  /** The fewest and the most. */
  readonly visits?: readonly [number, number];
  /** fixed: age, sex and height tell patients apart. noisy: only measurements that vary do. */
  readonly marks?: 'fixed' | 'noisy';
  readonly isShuffled?: boolean;
  readonly seed?: number;
}

/** The label depends a little on `marker`, and mostly on something of the patient that no column has. */
export function visitsOf(options: Visits = {}): Row[] {
  const { column = 'patient', id = IDS.code, patients = 100, from = 0, visits = [4, 4], seed = 0 } = options;
  const rows = Array.from({ length: patients }, (_, at) => {
    const { random, normal, between } = dice(seed * 1_000_003 + from + at + 1);
    const [age, height, sex] = [between(20, 85), Math.round(171 + 9 * normal()), random() < 0.5 ? 'f' : 'm'];
    const [weight, pressure, hidden] = [normal(), normal(), 2 * normal()];
    return Array.from({ length: between(...visits) }, () => {
      const marker = normal();
      return {
        [column]: id(from + at),
        ...(options.marks !== 'noisy' && { age, sex, height }),
        weight: (75 + 12 * weight + 3 * normal()).toFixed(1),
        pressure: Math.round(125 + 12 * pressure + 9 * normal()),
        marker: marker.toFixed(2),
        ill: hidden + marker > 0 ? 'yes' : 'no',
      };
    });
  }).flat();
  return options.isShuffled ? dice(seed).shuffled(rows) : rows;
}

export interface Independent {
  readonly rows: number;
  /** A column of categories with an effect on the label. */
  readonly column: string;
  readonly values: number;
  readonly cell: (n: number) => string | number;
  readonly isSorted?: boolean;
  readonly seed?: number;
}

/** One row for each person. Much follows from the age, and the label also from the category. */
export function independentOf({ rows, column, values, cell, isSorted, seed = 0 }: Independent): Row[] {
  const { random, normal, between } = dice(seed + 1);
  const effects = Array.from({ length: values }, normal);
  const categories = Array.from({ length: rows }, () => between(0, values - 1));
  return (isSorted ? categories.sort((a, b) => a - b) : categories).map((category) => {
    const years = between(1, 90);
    return {
      [column]: cell(category),
      // Not called age, so that its name does not help.
      v1: years,
      born: 2025 - years,
      stage: years < 18 ? 'child' : years < 65 ? 'adult' : 'old',
      v2: Math.round(Math.min(175, 75 + 6 * years) + 7 * normal()),
      v3: Math.round(100 + years / 2 + 10 * normal()),
      v4: between(20_000, 90_000),
      sex: random() < 0.5 ? 'f' : 'm',
      ill: (years - 45) / 20 + (effects[category] as number) + normal() > 0 ? 'yes' : 'no',
    };
  });
}
