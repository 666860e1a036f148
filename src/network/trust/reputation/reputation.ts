/** The three components of a reputation and the score that combines them. Each is between 0 and 1. */
export interface Reputation {
  readonly score: number;
  /** From storage challenges. */
  readonly storage: number;
  /** From the effect of its updates on our loss. */
  readonly learning: number;
  /** From its behaviour in protocols; 0 while there is evidence against it. */
  readonly interactions: number;
}

/** One validator's rating of a peer. */
export interface Rating extends Omit<Reputation, 'score'> {
  /** Stake of the validator. Default: 1. */
  readonly weight?: number;
}

/** Value of a new peer. Without events, values slowly return to it. */
export const NEUTRAL = 0.5;
/**
 * Weights of the score, a weighted geometric mean: storage^0.3 * learning^0.4 * interactions^0.3. With it, a peer that is bad in one component has a
 * bad score, however good it is in the others.
 */
export const PART_WEIGHTS = { storage: 0.3, learning: 0.4, interactions: 0.3 } as const;

/** The score of a reputation, from its components. */
export function scoreOf(parts: Omit<Reputation, 'score'>): number {
  const { storage, learning, interactions } = PART_WEIGHTS;
  return clamp(
    clamp(parts.storage) ** storage * clamp(parts.learning) ** learning * clamp(parts.interactions) ** interactions,
  );
}

/** The reputation of a peer with evidence against it: proven misbehaviour weighs more than everything else. */
export const convicted = (parts: Omit<Reputation, 'score'>): Reputation => {
  const { storage, learning } = parts;
  return { score: scoreOf({ storage, learning, interactions: 0 }), storage, learning, interactions: 0 };
};

/**
 * Combines the ratings of one peer: the stake-weighted median of each component. Dishonest raters can move the result past no more
 * honest stake than they hold, and not at all if the honest raters agree.
 */
export function aggregate(ratings: readonly Rating[]): Reputation {
  const part = (name: keyof typeof PART_WEIGHTS): number =>
    median(ratings.map((rating) => ({ value: clamp(rating[name]), weight: rating.weight ?? 1 })));
  const parts = { storage: part('storage'), learning: part('learning'), interactions: part('interactions') };
  return { score: scoreOf(parts), ...parts };
}

export interface WeightedValue {
  readonly value: number;
  readonly weight: number;
}

/** Weighted median: the value with half of the weight on each side; between two such values, their mean. Without any weight, all count equally. */
export function median(values: readonly WeightedValue[]): number {
  const total = values.reduce((sum, { weight }) => sum + weight, 0);
  if (total === 0) return values.length === 0 ? NEUTRAL : median(values.map(({ value }) => ({ value, weight: 1 })));
  const sorted = values.filter(({ weight }) => weight > 0).sort((a, b) => a.value - b.value);
  let below = 0;
  for (const [nth, { value, weight }] of sorted.entries()) {
    below += weight;
    if (2 * below > total) return value;
    if (2 * below === total) return (value + (sorted[nth + 1]?.value ?? value)) / 2;
  }
  return NEUTRAL;
}

/** Limits a value to 0..1. NaN becomes 0. */
export function clamp(value: number): number {
  return Number.isNaN(value) ? 0 : Math.min(1, Math.max(0, value));
}
