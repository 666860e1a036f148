import { isHigherBetter, type Target } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';

/** A measured value and its time. */
export interface Point {
  /** Unix ms. */
  readonly at: number;
  readonly value: number;
}

/** Maximum number of points in a curve. The estimate compares every pair of them. */
const MAX_POINTS = 64;
/** Minimum time between two points. It doubles each time the curve is full. */
const FIRST_STEP_MS = 2_000;
/** Maximum number of curves that are kept. */
const MAX_CURVES = 1_000;

/** A curve in bounded memory. When it is full, every other point is dropped, and new points are taken half as often. */
class Curve {
  #points: Point[] = [];
  #step = FIRST_STEP_MS;

  add(point: Point): void {
    const last = this.#points.at(-1);
    // The clock was set back, so the old points cannot be used.
    if (last !== undefined && point.at < last.at) this.#points = [];
    else if (last !== undefined && point.at - last.at < this.#step) return;
    this.#points.push(point);
    if (this.#points.length <= MAX_POINTS) return;
    this.#points = this.#points.filter((_, index) => index % 2 === 0);
    this.#step *= 2;
  }

  get points(): readonly Point[] {
    return this.#points;
  }
}

/** For each model, how the value of its worst validator has changed since this operator became the leader. */
export class Curves {
  readonly #curves = new Map<string, Curve>();

  /** Adds a point, if there is one. @param run names the Model and the start of its training @returns all points */
  record(run: string, { metric, value }: Target, point: Point | undefined): readonly Point[] {
    const key = `${run} ${metric} ${value}`;
    const curve = this.#curves.get(key) ?? new Curve();
    this.#curves.delete(key);
    this.#curves.set(key, curve);
    if (point !== undefined) curve.add(point);
    dropOldest(this.#curves, MAX_CURVES);
    return curve.points;
  }
}

/** Minimum number of points, and minimum time between the first and the last, for an estimate. */
const MIN_POINTS = 8;
const MIN_SPAN_MS = 15_000;
/** Share of the training time that is used, counted back from now. The beginning says little about the end. */
const RECENT_SHARE = 0.75;
/** Share of all pairs of points that must show progress. */
const TREND_SHARE = 0.75;
/** An estimate may be at most this many times as long as the time that the points cover. */
const HORIZON = 5;

/**
 * Estimated time until a target is reached, in ms; undefined if there is no clear trend, or if it would take too long to predict.
 * Errors fall as a power of time (Hestness et al. 2017), so this fits a line through the logarithms of error and time. Its slope
 * is the median of the slopes of all pairs (Theil-Sen), which is robust against outliers.
 * @param started when training began. Unix ms
 * @param now unix ms
 */
export function timeLeft(curve: readonly Point[], target: Target, started: number, now: number): number | undefined {
  const wanted = Math.log(errorOf(target, Number(target.value)));
  const from = now - (now - started) * RECENT_SHARE;
  const points = curve
    .filter(({ at }) => at >= from && at > started && at <= now)
    .map(({ at, value }) => ({ x: Math.log(at - started), y: Math.log(errorOf(target, value)), at }))
    .filter(({ y }) => Number.isFinite(y));
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined || !Number.isFinite(wanted)) return undefined;
  if (points.length < MIN_POINTS || last.at - first.at < MIN_SPAN_MS) return undefined;
  const slopes = points.flatMap((one, index) =>
    points.slice(index + 1).flatMap((other) => (other.x > one.x ? [(other.y - one.y) / (other.x - one.x)] : [])),
  );
  if (slopes.filter((slope) => slope < 0).length < TREND_SHARE * slopes.length) return undefined;
  const slope = median(slopes);
  const height = median(points.map(({ x, y }) => y - slope * x));
  const left = started + Math.exp((wanted - height) / slope) - now;
  return Number.isFinite(left) && left > 0 && left <= HORIZON * (last.at - first.at) ? left : undefined;
}

/** The error, which training brings towards zero. */
const errorOf = ({ metric }: Target, value: number): number => (isHigherBetter(metric) ? 1 - value : value);

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  const [a = Number.NaN, b = Number.NaN] = [sorted[middle], sorted[middle - 1]];
  return sorted.length % 2 === 1 ? a : (a + b) / 2;
}
