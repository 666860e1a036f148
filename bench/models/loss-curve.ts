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

/** Evaluation is expensive, so it is done only at these shares of the time. */
const MARKS = [1 / 8, 1 / 5, 1 / 4, 1 / 3, 2 / 5, 1 / 2, 5 / 8, 3 / 4, 1];

/** The last of the ascending points before each mark. */
export function atMarks<Point extends { readonly seconds: number }>(
  points: readonly Point[],
  seconds: number,
): Point[] {
  return [...new Set(MARKS.flatMap((mark) => points.findLast((point) => point.seconds <= mark * seconds) ?? []))];
}

/** Groups runs in their order, so that the participants of each group fit into a number of places. */
export function sideBySide<Run extends { readonly size: number }>(runs: readonly Run[], places: number): Run[][] {
  const groups: Run[][] = [];
  for (const run of runs) {
    const last = groups.at(-1);
    if (last !== undefined && last.reduce((sum, { size }) => sum + size, run.size) <= places) last.push(run);
    else groups.push([run]);
  }
  return groups;
}
