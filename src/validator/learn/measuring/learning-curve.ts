import { z } from 'zod';
import { METRIC_NAMES, type Metrics } from '../../../api/index.ts';

/** The measurements of a model at one moment; null: not known. */
export interface CurvePoint {
  /** Unix ms. */
  readonly at: number;
  /** Age of the model. */
  readonly updates: number;
  readonly loss: number | null;
  readonly accuracy: number | null;
  readonly divergence: number | null;
  /** The other metrics of the task. Absent if there are none. */
  readonly metrics?: Metrics;
  /** With `code`: its metrics with other names. Absent if there are none. */
  readonly codeMetrics?: Readonly<Record<string, number>>;
}

/** Maximum number of points that are kept. */
export const CURVE_POINTS = 256;
/** Minimum time between two points, in ms; it doubles each time the curve is full. */
const FIRST_STEP_MS = 2_000;

/** Changed code may have other metrics. The file keeps those that came last. */
const MAX_CODE_CURVES = 48;

const measured = z.number().nullable();
const curveSchema = z.strictObject({
  v: z.literal(1),
  step: z.int().min(FIRST_STEP_MS),
  /** [at, updates, loss, accuracy, divergence] */
  points: z.array(z.tuple([z.int().min(0), z.int().min(0), measured, measured, measured])).max(CURVE_POINTS + 1),
});
const metricsSchema = z.object({
  v: z.literal(1),
  /** [at, updates, metrics] */
  points: z
    .array(
      z.tuple([
        z.int(),
        z.int(),
        z.object(Object.fromEntries(METRIC_NAMES.map((name) => [name, z.number().exactOptional()]))),
      ]),
    )
    .max(CURVE_POINTS + 1),
  /** The metrics of code: their names, and [at, updates, a value for each name]. */
  ofCode: z
    .object({
      names: z.array(z.string()).max(MAX_CODE_CURVES),
      points: z.array(z.tuple([z.int(), z.int(), z.array(measured)])).max(CURVE_POINTS + 1),
    })
    .exactOptional(),
});

/**
 * The learning curve of one model in bounded memory, from its first update to now. When it is full, every other point is
 * deleted, and points are kept half as often from then on.
 */
export class LearningCurve {
  #points: CurvePoint[] = [];
  #step = FIRST_STEP_MS;
  /** The newest point, not yet kept because it is too close to the one before it. */
  #newest: CurvePoint | undefined;

  add(point: CurvePoint): void {
    const last = this.#points.at(-1);
    this.#newest = undefined;
    if (last !== undefined && point.at >= last.at && point.at - last.at < this.#step) {
      this.#newest = point;
      return;
    }
    // Where the clock was set back, the point is inserted in the order of time.
    const later = last === undefined || point.at >= last.at ? -1 : this.#points.findIndex(({ at }) => at > point.at);
    if (later < 0) this.#points.push(point);
    else this.#points.splice(later, 0, point);
    if (this.#points.length <= CURVE_POINTS) return;
    this.#points = this.#points.filter((_, index) => index % 2 === 0);
    this.#step *= 2;
  }

  /** In the order of time, the newest included. */
  get points(): readonly CurvePoint[] {
    return this.#newest === undefined ? this.#points : [...this.#points, this.#newest];
  }

  /** Everything but `metrics`, in the format of release 0.2.0, which refuses further fields. */
  encode(): Uint8Array {
    const points = this.points.map(({ at, updates, loss, accuracy, divergence }) => {
      return [at, updates, loss, accuracy, divergence] as const;
    });
    return Buffer.from(JSON.stringify({ v: 1, step: this.#step, points }));
  }

  /** The `metrics` of the points, for a second file. */
  encodeMetrics(): Uint8Array {
    const points = this.points.flatMap(({ at, updates, metrics }) =>
      metrics === undefined ? [] : [[at, updates, metrics]],
    );
    const ofCode = this.points.filter(({ codeMetrics }) => codeMetrics !== undefined);
    const names = [...new Set(ofCode.toReversed().flatMap(({ codeMetrics = {} }) => Object.keys(codeMetrics)))].slice(
      0,
      MAX_CODE_CURVES,
    );
    const rows = ofCode.map(({ at, updates, codeMetrics = {} }) => {
      const values = names.map((name) =>
        Object.hasOwn(codeMetrics, name) ? Number(codeMetrics[name]?.toPrecision(6)) : null,
      );
      return [at, updates, values];
    });
    return Buffer.from(JSON.stringify({ v: 1, points, ...(names.length > 0 && { ofCode: { names, points: rows } }) }));
  }

  /**
   * Adds the result of {@link encodeMetrics} to the points that it belongs to. The two files may have different points after a crash or
   * a rollback.
   * @throws ZodError or SyntaxError if the bytes are invalid
   */
  restoreMetrics(bytes: Uint8Array): void {
    const { points, ofCode } = metricsSchema.parse(JSON.parse(Buffer.from(bytes).toString()));
    const saved = new Map(points.map(([at, updates, metrics]) => [`${at} ${updates}`, metrics]));
    const named = (values: readonly (number | null)[]) =>
      Object.fromEntries(
        (ofCode?.names ?? []).flatMap((name, at) => (typeof values[at] === 'number' ? [[name, values[at]]] : [])),
      );
    const savedOfCode = new Map(ofCode?.points.map(([at, updates, values]) => [`${at} ${updates}`, named(values)]));
    this.#points = this.#points.map((point) => {
      const key = `${point.at} ${point.updates}`;
      const [metrics, codeMetrics] = [saved.get(key), savedOfCode.get(key)];
      return { ...point, ...(metrics && { metrics }), ...(codeMetrics && { codeMetrics }) };
    });
  }

  /** @throws ZodError or SyntaxError if the bytes are no curve */
  static decode(bytes: Uint8Array): LearningCurve {
    const { step, points } = curveSchema.parse(JSON.parse(Buffer.from(bytes).toString()));
    const curve = new LearningCurve();
    curve.#points = points.map(([at, updates, loss, accuracy, divergence]) => {
      return { at, updates, loss, accuracy, divergence };
    });
    curve.#step = step;
    return curve;
  }
}
