/** Decides the class of a row from its probabilities. Pure. */
import { indexOfName, listed } from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';

/** `--threshold fraud=0.2`: the class is chosen if it has at least this probability. */
export interface Threshold {
  readonly class: string;
  readonly probability: number;
}

/** A threshold for a class of the model, by its name there and by its number. */
export interface ClassThreshold extends Threshold {
  readonly label: number;
}

/** @throws CommandError */
export function readThreshold(text: string): Threshold {
  // The name of a class can have this sign too, as in <=50K.
  const at = text.lastIndexOf('=');
  const number = text.slice(at + 1).trim();
  const probability = number === '' ? Number.NaN : Number(number);
  if (at > 0 && probability >= 0 && probability <= 1) return { class: text.slice(0, at).trim(), probability };
  throw usageError(
    `--threshold is "${printable(text)}", which is not a class with a probability from 0 to 1.`,
    'Write it as in --threshold fraud=0.2',
  );
}

/** @param names of the model's classes; at most one for a regression. @throws CommandError if the model lacks the class */
export function thresholdAmong(names: readonly string[], threshold: Threshold): ClassThreshold {
  if (names.length < 2)
    throw usageError('--threshold chooses a class, but the model predicts a quantity.', 'Leave out --threshold.');
  const label = indexOfName(names, threshold.class);
  const name = names[label];
  if (name !== undefined) return { class: name, probability: threshold.probability, label };
  throw usageError(
    `--threshold names the class "${printable(threshold.class)}", but the classes of the model are ${listed(names)}.`,
    'Use one of these names.',
  );
}

/** The most probable class, apart from one. Of equal ones, it is the first. */
export function likeliest(probabilities: readonly number[], except?: number): number {
  let best = except === 0 ? 1 : 0;
  for (let label = best + 1; label < probabilities.length; label++) {
    if (label !== except && (probabilities[label] as number) > (probabilities[best] as number)) best = label;
  }
  return best;
}

/** The class of the threshold if it is probable enough, and else the most probable of the others. */
export function decide(probabilities: readonly number[], threshold: ClassThreshold | undefined): number {
  const isReached = threshold !== undefined && (probabilities[threshold.label] as number) >= threshold.probability;
  return isReached ? threshold.label : likeliest(probabilities, threshold?.label);
}
