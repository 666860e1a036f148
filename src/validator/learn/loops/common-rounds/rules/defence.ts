/**
 * Shortens changes that are far longer than the others, and do harm. Pure.
 *
 * Length alone cannot tell an attack from a higher learning rate. So a round with such a change has two results, and the next one chooses
 * between them by the validation losses of all.
 */
import { type Figures, MIN_FOR_MAJORITY } from './figures.ts';
import { meanOf, medianOf, type Weighed } from './shares.ts';

/** A change is far if it is this many times as long as the usual one. */
const FAR = 3;
/** The plain average may raise the loss of the other members by this share. */
const TOLERANCE = 0.05;

export interface Change extends Weighed {
  /** Its Euclidean length. */
  readonly length: number;
}

/** The factor of each change in the shortened result: 1 for those that are not far. */
export function shorteningOf(changes: readonly Change[]): readonly number[] {
  const lengthOf = ({ length }: Change): number => length;
  const equals = changes.map(({ length }) => ({ length, share: 1 }));
  const usual = Math.max(medianOf(changes, lengthOf), medianOf(equals, lengthOf));
  return changes.map(({ length }) => (changes.length >= MIN_FOR_MAJORITY && length > FAR * usual ? usual / length : 1));
}

/** Whether the plain average replaces the shortened one. @param far the members whose changes were shortened */
export function keepsPlain(figures: readonly Figures[], far: readonly string[]): boolean {
  const others = figures.filter(({ name }) => !far.includes(name));
  return meanOf(others, ({ rival }) => rival) <= (1 + TOLERANCE) * meanOf(others, ({ result }) => result);
}
