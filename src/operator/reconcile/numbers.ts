/** Changes of measured numbers are written at most this often. */
const STATUS_INTERVAL_MS = 5_000;
/** In a large fleet they are written less often, by this much for each object: about 17 writes per second in total. */
const INTERVAL_PER_OBJECT_MS = 60;

/** Minimum time between two status writes of measurements, if there are `count` objects. */
export const statusIntervalMs = (count: number, minMs: number = STATUS_INTERVAL_MS): number =>
  Math.max(minMs, count * INTERVAL_PER_OBJECT_MS);

/**
 * A measured number as text for a status, with three significant digits and no exponent: "0.957", "1.24", "12000". Below 0.00005
 * it is "0". Undefined if there is no value.
 */
export function formatMeasurement(value: number | null | undefined): string | undefined {
  if (value === null || value === undefined || !Number.isFinite(value)) return undefined;
  if (Math.abs(value) < 0.00005) return '0';
  const rounded = Number(value.toPrecision(3));
  if (Math.abs(rounded) >= 1) return String(Number(rounded.toFixed(2)));
  return rounded.toFixed(7).replace(/0+$/, '');
}

/** Arithmetic mean; undefined for an empty list. */
export function mean(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length;
}
