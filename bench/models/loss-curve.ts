/** A point of a learning curve. */
export interface LossPoint {
  /** Since the start of training. */
  readonly seconds: number;
  /** The mean for a token of the held-out text. Perplexity is its exponential. */
  readonly loss: number;
}

/** When the loss first reaches the target, interpolated between two points; infinite if it never does. */
export function secondsToLoss(target: number, curve: readonly LossPoint[]): number {
  const at = curve.findIndex(({ loss }) => loss <= target);
  const [before, reached] = [curve[at - 1], curve[at]];
  if (reached === undefined) return Number.POSITIVE_INFINITY;
  if (before === undefined) return reached.seconds;
  return before.seconds + ((reached.seconds - before.seconds) * (before.loss - target)) / (before.loss - reached.loss);
}
