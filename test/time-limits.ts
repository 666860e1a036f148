/**
 * Time limits of tests are written for one idle 2 GHz core. A slower or busy machine gets more time, so that tests take longer there but do
 * not fail.
 */

const NUMBERS = Float64Array.from({ length: 60_000 }, (_, i) => (i * 7919) % 100_003);
/** The duration of {@link sorted} on the reference machine. */
const REFERENCE_MS = 8.2;
/** The shortest interval between measurements, which then cost 1 % of a core. */
const FRESH_MS = 1_000;
/** The largest factor by which a limit is extended. Anything slower counts as stuck. */
const SLOWEST = 20;

/** This is native code, so it needs no warm-up. */
const sorted = (): Float64Array => Float64Array.from(NUMBERS).sort();

interface World {
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
  /** Work that takes REFERENCE_MS on the reference machine. */
  readonly work: () => unknown;
}

/** Measures how slow this machine is at the moment. */
export class TimeLimits {
  readonly #world: World;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #slowness = 1;

  constructor(world: World = { now: () => performance.now(), work: sorted }) {
    this.#world = world;
  }

  /** The current slowdown relative to the reference machine, from 1 to 20. */
  get slowness(): number {
    const { now, work } = this.#world;
    const begun = now();
    if (begun - this.#measuredAt < FRESH_MS) return this.#slowness;
    // The first measurement has no history to smooth it, and a single run may have been interrupted.
    const pieces = this.#measuredAt === Number.NEGATIVE_INFINITY ? 5 : 1;
    for (let piece = 0; piece < pieces; piece += 1) work();
    this.#measuredAt = now();
    const measured = (this.#measuredAt - begun) / pieces / REFERENCE_MS;
    const smooth = pieces > 1 ? measured : (this.#slowness * 2 + measured) / 3;
    this.#slowness = Math.min(Math.max(smooth, 1), SLOWEST);
    return this.#slowness;
  }

  /** Extends a time limit in milliseconds by the machine's current slowdown. Use it where a number is needed, such as a Vitest timeout. */
  patient(ms: number): number {
    return Math.ceil(ms * this.slowness);
  }

  /**
   * Starts a time limit for a polling loop, and returns a function that says whether it has expired. Its time passes more slowly while the
   * machine is slow.
   */
  limit(ms: number): () => boolean {
    const { now } = this.#world;
    let left = ms;
    let last = now();
    return () => {
      const at = now();
      left -= (at - last) / this.slowness;
      last = at;
      return left < 0;
    };
  }
}

/** The slowdown as this process measures it. */
const limits = new TimeLimits();

export const patient = (ms: number): number => limits.patient(ms);
export const limit = (ms: number): (() => boolean) => limits.limit(ms);
