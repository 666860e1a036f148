/** Largest loss and divergence that a report can carry. With a larger one, the validator could send no report at all. */
const MAX_REPORTED = 1e12;
/** Weight of the newest distance in the moving average that is reported as divergence. */
const DIVERGENCE_WEIGHT = 0.1;

/** A loss for reports, status and metrics; undefined if it is NaN or infinite. */
export const reportedLoss = (loss: number): number | undefined =>
  Number.isFinite(loss) ? Math.max(-MAX_REPORTED, Math.min(loss, MAX_REPORTED)) : undefined;

/**
 * Adds the relative distance of a merged model to the moving average. The distance is infinite while the local weights are all zero, as
 * those of a support vector machine are at first. It is skipped then, since it would make the mean NaN for good.
 */
export function movedDivergence(mean: number | undefined, distance: number): number | undefined {
  if (!Number.isFinite(distance)) return mean;
  const newest = Math.min(distance, MAX_REPORTED);
  return mean === undefined ? newest : mean + DIVERGENCE_WEIGHT * (newest - mean);
}

/** Messages and files have null for a number that is not known. */
export const finiteOrNull = (value: number | undefined): number | null =>
  value !== undefined && Number.isFinite(value) ? value : null;
