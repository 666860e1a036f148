/** Changes of measured numbers are written at most this often. */
const STATUS_INTERVAL_MS = 5_000;
/** In a large fleet they are written less often, by this much for each object: about 17 writes per second in total. */
const INTERVAL_PER_OBJECT_MS = 60;

/** Minimum time between two status writes of measurements, if there are `count` objects. */
export const statusIntervalMs = (count: number, minMs: number = STATUS_INTERVAL_MS): number =>
  Math.max(minMs, count * INTERVAL_PER_OBJECT_MS);

/** Arithmetic mean; undefined for an empty list. */
export function mean(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length;
}
