/** A point of a learning curve. */
export interface Point {
  /** Since the start of training. */
  readonly seconds: number;
  /** On the test set, 0..1. */
  readonly accuracy: number;
}

const GROWTH = 1.05;

/** The updates after which models are evaluated: about 5 % apart, and the last one. */
export function evaluationPoints(last: number): readonly number[] {
  const points: number[] = [];
  for (let update = 1; update < last; update = Math.ceil(update * GROWTH)) points.push(update);
  return [...points, last];
}

/** The time of the first point that has the target accuracy; infinite if there is none. */
export const secondsToReach = (target: number, curve: readonly Point[]): number =>
  curve.find(({ accuracy }) => accuracy >= target)?.seconds ?? Number.POSITIVE_INFINITY;
