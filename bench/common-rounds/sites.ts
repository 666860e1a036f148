/** Honest sites that differ, drawn from a seed. Each class is a cloud of points around its centre. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { type Random, shuffled } from '../../src/lib/base/index.ts';
import { normal, type Row } from './network.ts';

export const FEATURES = 10;
export const CLASSES = 8;
export const BATCH_ROWS = 10;
const FIXED_STEPS = 10;
const TEST_ROWS = 500;

/** How frequent a class is at one of so many sites. */
const FREQUENCIES = {
  alike: () => 1,
  skewed: (_label, _site, _sites, random) => 0.02 + random() ** 3,
  disjoint: (label, site, sites) => Number(label % sites === site),
  odd: (label, site) => Number(label < 2 === (site === 0)),
} satisfies Record<string, (label: number, site: number, sites: number, random: Random) => number>;

export type Labels = keyof typeof FREQUENCIES;
export const LABELS = Object.keys(FREQUENCIES) as readonly Labels[];

export interface Differences {
  readonly labels?: Labels;
  /** From 10 to 1,000 rows, and sometimes none. Otherwise 200. */
  readonly rows?: boolean;
  /** One site has other units, from a tenth to ten times, for a third of its features. */
  readonly scales?: boolean;
  /** Learning rates from .005 to .5. Otherwise .1. */
  readonly rates?: boolean;
}

export interface Site {
  readonly rows: readonly Row[];
  readonly validation: readonly Row[];
  readonly test: readonly Row[];
  readonly rate: number;
  readonly steps: number;
}

export const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));
export const below = (count: number, random: Random): number => Math.floor(random() * count);

/** Factors from 1 to 100, with both ends among them. */
const spreadOf = (count: number, random: Random): readonly number[] =>
  shuffled([1, 100, ...times(count - 2, () => 100 ** random())], random);

function labelOf(frequencies: readonly number[], random: Random): number {
  for (;;) {
    const label = below(CLASSES, random);
    if (random() < (frequencies[label] ?? 0)) return label;
  }
}

export function drawSites(count: number, differences: Differences, random: Random): readonly Site[] {
  const centres = times(CLASSES, () => times(FEATURES, () => normal(random)));
  const [sizes, rates] = [spreadOf(count, random), spreadOf(count, random)];
  const [empty, scaled] = [below(3 * count, random), below(count, random)];
  const hasEpochs = random() < 0.5;
  return times(count, (site) => {
    const frequencies = times(CLASSES, (y) => FREQUENCIES[differences.labels ?? 'alike'](y, site, count, random));
    const hasUnits = differences.scales && site === scaled;
    const units = times(FEATURES, (at) => (hasUnits && at % 3 === 1 ? 100 ** random() / 10 : 1));
    const row = (): Row => {
      const y = labelOf(frequencies, random);
      return { x: units.map((unit, at) => unit * ((centres[y]?.[at] ?? 0) + normal(random))), y };
    };
    const unequal = site === empty ? 0 : Math.round(sizes[site] ?? 1);
    const batches = differences.rows ? unequal : 20;
    return {
      rows: times(batches * BATCH_ROWS, row),
      validation: times(Math.max(5, 2 * batches), row),
      test: times(TEST_ROWS, row),
      rate: differences.rates ? 0.005 * (rates[site] ?? 1) : 0.1,
      steps: hasEpochs || batches === 0 ? batches : FIXED_STEPS,
    };
  });
}

/** The real handwritten digits of data/, dealt so that each site has most rows of some classes. */
export function drawDigits(count: number, random: Random): readonly Site[] {
  const lines = gunzipSync(readFileSync(new URL('../../data/digits.csv.gz', import.meta.url)))
    .toString()
    .trim()
    .split('\n');
  const all = shuffled(lines, random).map((line): Row => {
    const cells = line.split(',').map(Number);
    return { x: cells.slice(0, -1).map((cell) => cell / 16), y: cells.at(-1) ?? 0 };
  });
  const siteOf = ({ y }: Row): number => (random() < 0.5 ? y % count : below(count, random));
  const [tests, dealt] = [Map.groupBy(all.slice(0, TEST_ROWS), siteOf), Map.groupBy(all.slice(TEST_ROWS), siteOf)];
  return times(count, (site) => {
    const own = dealt.get(site) ?? [];
    const end = BATCH_ROWS * Math.floor((0.8 * own.length) / BATCH_ROWS);
    return {
      rows: own.slice(0, end),
      validation: own.slice(end),
      test: tests.get(site) ?? [],
      rate: 0.1,
      steps: FIXED_STEPS,
    };
  });
}

/** A site goes through its rows again and again. @param round from 0 */
export const batchesOf = ({ rows, steps }: Site, round: number): readonly (readonly Row[])[] =>
  times(steps, (step) => {
    const first = ((round * steps + step) * BATCH_ROWS) % rows.length;
    return rows.slice(first, first + BATCH_ROWS);
  });
