/** How much training was done. */
export interface Effort {
  /** Mini-batches of each validator. */
  readonly batches: number;
  /** 0 in the simulation. */
  readonly seconds: number;
}

/** A point of a learning curve: the mean error of the served models on the held-out rows. */
export interface Point extends Effort {
  readonly error: number;
}

/** Number of validators whose models are evaluated. */
export const EVALUATED = 3;
const GROWTH = 1.05;

/** The updates after which models are evaluated: about 5 % apart, and the last one. All sides are looked at equally often. */
export function looksUntil(last: number): readonly number[] {
  const looks: number[] = [];
  for (let update = 1; update < last; update = Math.ceil(update * GROWTH)) looks.push(update);
  return [...looks, last];
}

/** Where a curve first reaches an error, interpolated between two points; infinite if it never does. The rest is not read. */
export async function effortUntil(target: number, curve: AsyncIterable<Point> | Iterable<Point>): Promise<Effort> {
  let before: Point = { batches: 0, seconds: 0, error: 1 };
  for await (const now of curve) {
    if (now.error <= target) {
      const share = (before.error - target) / (before.error - now.error);
      const between = (of: keyof Effort): number => before[of] + share * (now[of] - before[of]);
      return { batches: between('batches'), seconds: between('seconds') };
    }
    before = now;
  }
  return { batches: Number.POSITIVE_INFINITY, seconds: Number.POSITIVE_INFINITY };
}
