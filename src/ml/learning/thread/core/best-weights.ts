/** Validation may take this share of the time of training. */
const TIME_SHARE = 0.1;
/** Training on a row takes about this many times as long as evaluating it. */
const TRAINING_COST = 3;
/** A young model changes fast, and is validated whenever its age has grown by this share. */
const GROWTH = 0.1;
/** Training must lower the loss of restored weights by this share more than calibrating them would. */
const TRAINED_GAIN = 0.001;

/** A calibrated copy of weights, and its loss on the validation rows. */
export type Calibrate = (weights: Float32Array) => Omit<Validated, 'age'>;

export interface BestWeightsOptions {
  /** Loss on the validation rows. */
  readonly lossOf: (weights: Float32Array) => number;
  /** If given, weights are compared and kept after calibration. Restored weights stay as they are. */
  readonly calibrate?: Calibrate | undefined;
  /** Number of validation rows. */
  readonly rows: number;
  readonly batchSize: number;
  /** If given, weights are validated only at the multiples of this age, also while they are young. */
  readonly gap?: number | undefined;
  /** Whether only the newest weights are validated, and only when the best ones are asked for. */
  readonly isOnDemand?: boolean;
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
  readonly #calibrate: Calibrate | undefined;
  readonly #maxGap: number;
  readonly #gap: number | undefined;
  readonly #isOnDemand: boolean;
  /** The newest weights, while they are not validated. They are not a copy. */
  #unseen: Omit<Validated, 'loss'> | undefined;
  #best: Validated | undefined;
  /** The first weights, until others have been seen. */
  #untrained: Float32Array | undefined;
  /** Later weights count only with a loss below this. */
  #limit = Number.POSITIVE_INFINITY;
  #dueAge: number;
  #isFinal = false;

  constructor({ lossOf, calibrate, rows, batchSize, gap, isOnDemand = false }: BestWeightsOptions) {
    this.#isOnDemand = isOnDemand;
    this.#gap = gap;
    this.#dueAge = gap ?? 1;
    this.#lossOf = lossOf;
    this.#calibrate = calibrate;
    this.#maxGap = rows / (TRAINING_COST * batchSize * TIME_SHARE);
  }

  /** Undefined until weights with a finite loss were seen. The next call of `observe` may overwrite them. */
  get best(): Validated | undefined {
    if (this.#unseen !== undefined) this.#validate(this.#unseen.flat, this.#unseen.age);
    return this.#best;
  }

  /** The validation loss. That of the best weights is known, which saves their proposer an evaluation when it votes on them. */
  lossOf(weights: Float32Array): number {
    const best = this.#best;
    return best !== undefined && isEqual(best.flat, weights) ? best.loss : this.#lossOf(weights);
  }

  get isFinal(): boolean {
    return this.#isFinal;
  }

  /** Takes restored weights as the first best ones. @param isFinal whether later weights are ignored */
  startWith(weights: Float32Array, isFinal: boolean): void {
    this.#dueAge = this.#gap ?? 0;
    this.#validate(weights, 0);
    this.#isFinal = isFinal;
    // Each calibration moves weights further from its prior, so the same weights would beat themselves, and give other answers.
    if (this.#calibrate !== undefined && !isFinal) this.#limit = (1 - TRAINED_GAIN) * this.#calibrate(weights).loss;
  }

  /**
   * Keeps the random first weights from becoming the best ones. A running average still is those after the first update, and on few
   * validation rows their even odds often have a lower loss than a model that has learned something. They are not copied.
   */
  passOver(untrained: Float32Array): void {
    this.#untrained = untrained;
  }

  /** Validates the weights if that is due at this age, or is forced. */
  observe(weights: Float32Array, age: number, isForced = false): void {
    if (this.#isFinal || (this.#untrained !== undefined && isEqual(this.#untrained, weights))) return;
    this.#untrained = undefined;
    if (this.#isOnDemand) this.#unseen = { flat: weights, age };
    if (this.#isOnDemand || (age < this.#dueAge && !isForced)) return;
    const gap = this.#gap;
    this.#dueAge = age + (gap === undefined ? Math.min(this.#maxGap, age * GROWTH) : gap - (age % gap));
    this.#validate(weights, age);
  }

  #validate(weights: Float32Array, age: number): void {
    this.#unseen = undefined;
    const calibrated = age === 0 ? undefined : this.#calibrate?.(weights);
    const loss = calibrated?.loss ?? this.#lossOf(weights);
    // False for NaN.
    if (!(loss < Math.min(this.#limit, this.#best?.loss ?? this.#limit))) return;
    const flat = this.#best?.flat ?? new Float32Array(weights.length);
    flat.set(calibrated?.flat ?? weights);
    this.#best = { flat, age, loss };
  }
}

function isEqual(a: Float32Array, b: Float32Array): boolean {
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return a.length === b.length;
}
