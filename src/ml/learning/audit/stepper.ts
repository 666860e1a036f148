import { free, seeded } from '../../../lib/base/index.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { AuditedRows, Draw } from './audited-rows.ts';
import { fastDigest, type Start } from './start-state.ts';

/** Two steps also use what the optimizer keeps. */
const SELF_TEST_STEPS = 2;
const SELF_TEST: Draw = { validator: 'self-test', run: 0, counter: 0, partition: { index: 0, of: 1 } };

export interface StepperOptions {
  readonly compiled: Compiled;
  readonly rows: AuditedRows;
  /** See Oversight.repeating. */
  readonly repeating: <T>(validators: number, compute: () => T) => T;
}

/** Steps to compute aside from training. */
export interface Trial {
  readonly start: Start;
  readonly draw: Draw;
  readonly age: number;
  readonly steps: number;
  /** Called after each step but the last; false ends the trial. */
  readonly proceeds?: (() => boolean) | undefined;
}

/** The weights after a trial, or why there are none. `impossible`: the optimizer cannot have this state. */
export type TrialOutcome = Float32Array | 'impossible' | 'diverged' | 'damaged' | 'ended';

/** Computes steps from any start state, and leaves the optimizer as it was. The weights in the model are written before each use. */
export class Stepper {
  readonly optimizerBytes: number;
  readonly #options: StepperOptions;

  constructor(options: StepperOptions) {
    this.#options = options;
    this.optimizerBytes = options.compiled.state().length;
  }

  try(trial: Trial): TrialOutcome {
    const { compiled, repeating } = this.#options;
    const own = compiled.state();
    try {
      if (!compiled.restore(trial.start.optimizer)) return 'impossible';
      return repeating(trial.draw.partition.of, () => this.#compute(trial));
    } finally {
      // The own state can have overflowed or be damaged. Then the optimizer starts again.
      if (!compiled.restore(own)) compiled.restore(new Uint8Array(this.optimizerBytes));
      free(own);
    }
  }

  /**
   * The digest of fixed steps. It changes with what else steps depend on: hyperparameters, constants, code and a frozen base. So it shows
   * most damage to these, and a release or a processor that computes differently.
   * @param frameOf encodes weights as for a claim
   */
  selfTest(frameOf: (weights: Float32Array) => Uint8Array): string {
    const { layout } = this.#options.compiled;
    const random = seeded(1);
    const weights = new Float32Array(layout.size);
    for (const { shape, offset, length } of layout.slots) {
      // Vectors are positive, since some are variances.
      const [least, width] = shape.length < 2 ? [0.25, 0.25] : [-0.5, Math.sqrt((shape.at(-1) ?? 1) / length)];
      for (let i = offset; i < offset + length; i++) weights[i] = (random() + least) * width;
    }
    const start = { weights, optimizer: new Uint8Array(this.optimizerBytes) };
    const end = this.try({ start, draw: SELF_TEST, age: 0, steps: SELF_TEST_STEPS });
    return typeof end === 'string' ? end : fastDigest([end, frameOf(end)]);
  }

  #compute({ start, draw, age, steps, proceeds }: Trial): TrialOutcome {
    const { compiled, rows } = this.#options;
    const batchAt = rows.batchesOf(draw);
    compiled.write(start.weights);
    compiled.reseed(rows.seedOf(draw));
    let loss = 0;
    for (let step = 0; step < steps; step++) {
      const batch = batchAt(step);
      if (!batch.isIntact()) return 'damaged';
      loss += compiled.step(batch.features, batch.labels, age + step + 1);
      if (!Number.isFinite(loss)) return 'diverged';
      if (step + 1 < steps && proceeds?.() === false) return 'ended';
    }
    const end = new Float32Array(compiled.layout.size);
    return compiled.read(end) ? end : 'diverged';
  }
}
