/** A table that a model can learn by heart, so that a metric on trained rows stands out, and the ways to export it again. */
import { type Random, shuffle } from '../../../src/lib/base/index.ts';

/** The first column decides the label with this probability, and the others are noise. No honest accuracy is higher. */
export const BEST_ACCURACY = 0.65;
const COLUMNS = 40;

export interface Row {
  readonly features: readonly number[];
  readonly label: string;
}

function labelled(features: readonly number[], random: Random): Row {
  const [isHigh, isTrue] = [features[0]! >= 500, random() < BEST_ACCURACY];
  return { features, label: isHigh === isTrue ? 'heads' : 'tails' };
}

export const freshRows = (count: number, random: Random): Row[] =>
  Array.from({ length: count }, () =>
    labelled(
      Array.from({ length: COLUMNS }, () => Math.floor(random() * 1000)),
      random,
    ),
  );

export function csvOf(rows: readonly Row[]): string {
  const names = Array.from({ length: COLUMNS }, (_, column) => `x${column}`);
  return [`${names},label`, ...rows.map(({ features, label }) => `${features},${label}`)].join('\n');
}

export const shuffled = <T>(all: readonly T[], random: Random): T[] =>
  Array.from(shuffle(Int32Array.from(all.keys()), random), (at) => all[at]!);

/** Removes, adds, repeats and relabels up to a tenth of the rows each, and changes their order. */
export function exportedAgain(rows: readonly Row[], random: Random): Row[] {
  const share = (): number => random() / 10;
  const [removed, added, repeated, relabelled] = [share(), share(), share(), share()];
  const kept = [...new Set(rows)]
    .filter(() => random() >= removed)
    .map((row) => (random() < relabelled ? labelled(row.features, random) : row));
  const more = freshRows(Math.ceil(kept.length * added), random);
  return shuffled([...kept, ...more, ...kept.filter(() => random() < repeated)], random);
}
