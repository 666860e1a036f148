import type { ClassWeights } from '../../../api/index.ts';
import { fromData, type Labels, listedUpTo, ModelError } from '../../data/index.ts';

/** Number of class names that a message lists. */
const MAX_LISTED = 10;

/**
 * The weight of each class. The mean weight of the rows is 1, so that weights do not change the size of a step.
 * @param names of the classes
 * @param labels of the training rows
 * @throws ModelError if the spec names a class that does not exist
 */
export function classWeightsOf({ byClass }: ClassWeights, names: readonly string[], labels: Labels): number[] {
  const counts = names.map(() => 0);
  for (const label of labels) counts[label] = (counts[label] as number) + 1;
  const weights = byClass === undefined ? balanced(counts, labels.length) : named(byClass, names);
  const mean = weights.reduce((sum, weight, i) => sum + weight * (counts[i] as number), 0) / labels.length;
  return weights.map((weight) => weight / mean);
}

/** A class that only other tables have gets the weight 1. */
function balanced(counts: readonly number[], rows: number): number[] {
  const present = counts.filter((count) => count > 0).length;
  return counts.map((count) => (count === 0 ? 1 : rows / (present * count)));
}

function named(byClass: Readonly<Record<string, string>>, names: readonly string[]): number[] {
  const given = new Map(Object.entries(byClass));
  const known = new Set(names);
  const unknown = [...given.keys()].filter((name) => !known.has(name));
  if (unknown.length === 0) return names.map((name) => Number(given.get(name) ?? 1));
  throw new ModelError(
    `learning.classWeights.byClass names ${listed(unknown)}, but the classes of the data are ${fromData(listed(names))}. Use these names.`,
  );
}

const listed = (names: readonly string[]): string =>
  listedUpTo(names, MAX_LISTED, (name) => JSON.stringify(name.slice(0, 40)));
