/**
 * Limits of waits in tests, all written for one quiet core of 2 GHz. A machine that is slower, or busy with other things,
 * gets more time, so that tests take long there and do not fail.
 */

const NUMBERS = Float64Array.from({ length: 60_000 }, (_, i) => (i * 7919) % 100_003);
/** What {@link sorted} takes on the machine that the limits are written for. */
const REFERENCE_MS = 8.2;
/** Measured no more often than this, which costs a hundredth of a core. */
const FRESH_MS = 1_000;
/** Whatever takes longer than this many times its limit is not slow but stuck. */
const SLOWEST = 20;

/** Native code, so that the first time is as quick as the last. */
const sorted = (): Float64Array => Float64Array.from(NUMBERS).sort();

interface World {
  /** ms, monotonic */
  readonly now: () => number;
  /** Work that takes REFERENCE_MS on the machine of reference. */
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

  /** How many times longer than on the machine of reference something takes now: 1 to 20. */
  get slowness(): number {
    const { now, work } = this.#world;
    const begun = now();
    if (begun - this.#measuredAt < FRESH_MS) return this.#slowness;
    // The first time there is nothing to smooth the measure with: one piece of work may just have been interrupted.
    const pieces = this.#measuredAt === Number.NEGATIVE_INFINITY ? 5 : 1;
    for (let piece = 0; piece < pieces; piece += 1) work();
    this.#measuredAt = now();
    const measured = (this.#measuredAt - begun) / pieces / REFERENCE_MS;
    const smooth = pieces > 1 ? measured : (this.#slowness * 2 + measured) / 3;
    this.#slowness = Math.min(Math.max(smooth, 1), SLOWEST);
    return this.#slowness;
  }

  /** For what takes a number, like a timeout of vitest: so many ms, or more on a machine that is slow now. */
  patient(ms: number): number {
    return Math.ceil(ms * this.slowness);
  }

  /**
   * For loops: begins a limit of so many ms, and gives a function that says whether it is over. The slower the machine is
   * meanwhile, the slower its time passes.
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

/** Of this process. */
const limits = new TimeLimits();

export const patient = (ms: number): number => limits.patient(ms);
export const limit = (ms: number): (() => boolean) => limits.limit(ms);
