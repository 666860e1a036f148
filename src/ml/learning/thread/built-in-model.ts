import { hasClassScores, hasSecureSum, sparesChecks } from '../../../api/index.ts';
import { seeded, seedOf } from '../../../lib/base/index.ts';
import type { PartitionSlot, Sample, Tables } from '../../data/index.ts';
import type { Trainee } from '../exchange/trainee.ts';
import type { Layout } from '../model/weight-layout.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import { lossesWithClassBias } from '../task/class-bias.ts';
import type { Evaluation, ModelInit, TrainingSlot } from '../types.ts';
import { calibrationOf, scaleFitOf, scoredRows, validationLossOf } from './calibrate.ts';
import { BestWeights, type Calibrate } from './core/best-weights.ts';
import type { Exchange, StepPolicy, Trainable } from './core/trainable.ts';
import { type EngineRows, engineRowsOf } from './engine-rows.ts';
import { Evaluator } from './evaluator.ts';
import { fullOversight, type Oversight } from './oversight.ts';
import type { EngineOptions, Prepared } from './prepared.ts';
import { plainSteps, type StepContext } from './step-policy.ts';
import type { TrainingRows } from './training-rows.ts';

/** Each round scores them once for each owner, and once more. */
const MAX_JUDGED_ROWS = 256;

/** What a feature starts with. It should keep only `model`, since the rest holds the data files and a copy of the weights. */
export interface FeatureContext {
  readonly model: BuiltInModel;
  /** The options as the validator gave them. Those of `prepared` have the spec that is in effect. */
  readonly given: EngineOptions;
  readonly prepared: Prepared;
  /** The first weights, before a checkpoint is loaded. */
  readonly start: Float32Array;
}

/** A model that this thread computes itself, on rows that it has read: layers, a head on frozen embeddings, or a LoRA adapter. */
export class BuiltInModel implements Trainable {
  readonly init: ModelInit;
  readonly layout: Layout;
  readonly steps: StepPolicy;
  readonly validation: BestWeights | undefined;
  readonly compiled: Compiled;
  readonly evaluator: Evaluator;
  readonly calibrate: Calibrate | undefined;
  #judged: Sample | undefined;
  readonly fitScale: Trainable['fitScale'];
  readonly tables: Tables;
  readonly rows: EngineRows;
  readonly trainingRows: TrainingRows;
  readonly stepContext: StepContext;
  readonly #oversight: Oversight;
  readonly #epochs: Prepared['epochs'];
  readonly #log: Prepared['options']['log'];
  readonly #reference: Sample;
  readonly #validationLoss: ReturnType<typeof validationLossOf>;
  /** The index of this validator's part at the start. */
  readonly #firstIndex: number;
  readonly #firstOptimizer: Uint8Array | undefined;

  /** @throws DataError, ModelError */
  constructor(prepared: Prepared) {
    const { compiled, options } = prepared;
    const { spec } = options.model;
    this.init = options.model;
    this.layout = compiled.layout;
    this.compiled = compiled;
    this.tables = prepared.tables;
    this.#oversight = prepared.oversight ?? fullOversight(compiled, spec);
    this.#epochs = prepared.epochs;
    this.#log = options.log;
    this.#firstIndex = options.partition.index;
    this.#firstOptimizer = hasSecureSum(spec) ? compiled.state() : undefined;
    this.evaluator = new Evaluator(compiled);

    this.rows = engineRowsOf(prepared);
    const { reference, validation, sampleOf, trainingRows } = this.rows;
    this.calibrate = calibrationOf(prepared, validation);
    this.fitScale = scaleFitOf(prepared, validation);
    this.#validationLoss = validationLossOf(prepared);
    this.validation =
      validation &&
      new BestWeights({
        lossOf: (weights) => this.#validationLoss(weights, validation),
        calibrate: this.calibrate,
        rows: validation.size,
        batchSize: spec.learning.batchSize,
        gap: this.#oversight.validationGap,
        // All validators have about the same weights. Where validating is expensive, it is left to the proposer.
        isOnDemand: sparesChecks(spec) && this.#oversight.validationGap !== undefined,
      });
    this.#reference = sampleOf(reference.subarray(0, this.#oversight.referenceRows));
    // Validators of one model draw different mini-batches.
    this.trainingRows = trainingRows(`${this.#firstIndex}/${options.resume?.age ?? 0}`);
    this.stepContext = { model: this.init, compiled, rows: this.trainingRows };
    this.steps = plainSteps(this.stepContext);
  }

  /** The size of the fleet. */
  get validators(): number {
    return this.trainingRows.partition.of;
  }

  exchange(train: Trainee['train']): Exchange {
    const exchange = this.#oversight.exchange({
      reference: this.rows.reference,
      sampleOf: this.rows.sampleOf,
      evaluator: this.evaluator,
      random: seeded(seedOf(`${this.init.uid}/${this.#firstIndex}/judging`)),
      train,
      validators: () => this.validators,
    });
    return { ...exchange, warn: (message) => this.#log?.('warn', message, { model: this.init.name }) };
  }

  test(weights: Float32Array): Evaluation {
    return this.evaluator.evaluateFully(weights, this.rows.test);
  }

  score(weights: Float32Array): Evaluation {
    return this.evaluator.evaluate(weights, this.#reference);
  }

  validatePart(weights: Float32Array, part: PartitionSlot): number | undefined {
    const rows = this.rows.validationPart(part);
    return rows && this.#validationLoss(weights, rows);
  }

  judge(weights: Float32Array): readonly number[] | undefined {
    const of = Math.ceil((this.rows.validation?.size ?? 0) / MAX_JUDGED_ROWS);
    this.#judged ??= hasClassScores(this.init.spec) ? this.rows.validationPart({ index: 0, of }) : undefined;
    return this.#judged && lossesWithClassBias(scoredRows(this.compiled, weights, this.#judged));
  }

  renewOptimizer(): void {
    if (this.#firstOptimizer !== undefined && !this.compiled.restore(this.#firstOptimizer))
      throw new RangeError('The optimizer does not take its own first state.');
  }

  repartition({ trained, epochsFrom, ...slot }: TrainingSlot): void {
    this.#epochs?.follow(trained, epochsFrom);
    this.trainingRows.repartition(slot);
  }
}
