/** Validation may take this share of the time of training. */
const TIME_SHARE = 0.1;
/** Training on a row takes about this many times as long as evaluating it. */
const TRAINING_COST = 3;
/** A young model changes fast, and is validated whenever its age has grown by this share. */
const GROWTH = 0.1;

export interface BestWeightsOptions {
  /** Loss on the validation rows. */
  readonly lossOf: (weights: Float32Array) => number;
  /** Number of validation rows. */
  readonly rows: number;
  readonly batchSize: number;
}

/** Weights, the age at which they were seen, and their validation loss. */
export interface Validated {
  readonly flat: Float32Array;
  readonly age: number;
  readonly loss: number;
}

/** Validates the weights in training from time to time, and keeps a copy of those with the lowest loss. */
export class BestWeights {
  readonly #lossOf: BestWeightsOptions['lossOf'];
  readonly #maxGap: number;
  #best: Validated | undefined;
  #dueAge = 1;

  constructor({ lossOf, rows, batchSize }: BestWeightsOptions) {
    this.#lossOf = lossOf;
    this.#maxGap = rows / (TRAINING_COST * batchSize * TIME_SHARE);
  }

  /** Undefined until weights with a finite loss were seen. The next call of `observe` may overwrite them. */
  get best(): Validated | undefined {
    return this.#best;
  }

  /** Validates the weights if that is due at this age. */
  observe(weights: Float32Array, age: number): void {
    if (age < this.#dueAge) return;
    this.#dueAge = age + Math.min(this.#maxGap, age * GROWTH);
    const loss = this.#lossOf(weights);
    // False for NaN.
    if (!(loss < (this.#best?.loss ?? Number.POSITIVE_INFINITY))) return;
    const flat = this.#best?.flat ?? new Float32Array(weights.length);
    flat.set(weights);
    this.#best = { flat, age, loss };
  }
}
