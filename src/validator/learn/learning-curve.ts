import { z } from 'zod';

/** The measurements of a model at one moment; null: not known. */
export interface CurvePoint {
  /** Unix ms. */
  readonly at: number;
  /** Age of the model. */
  readonly updates: number;
  readonly loss: number | null;
  readonly accuracy: number | null;
  readonly divergence: number | null;
}

/** Maximum number of points that are kept. */
export const CURVE_POINTS = 256;
/** Minimum time between two points, in ms; it doubles each time the curve is full. */
const FIRST_STEP_MS = 2_000;

const measured = z.number().nullable();
const curveSchema = z.strictObject({
  v: z.literal(1),
  step: z.int().min(FIRST_STEP_MS),
  /** [at, updates, loss, accuracy, divergence] */
  points: z.array(z.tuple([z.int().min(0), z.int().min(0), measured, measured, measured])).max(CURVE_POINTS + 1),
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

  encode(): Uint8Array {
    const points = this.points.map(({ at, updates, loss, accuracy, divergence }) => {
      return [at, updates, loss, accuracy, divergence] as const;
    });
    return Buffer.from(JSON.stringify({ v: 1, step: this.#step, points }));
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
