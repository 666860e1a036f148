import { hasCommonRounds, hasOwnProbe } from '../../../../api/index.ts';
import { littleEndian } from '../../../../lib/codec/index.ts';
import { ModelError } from '../../../data/errors.ts';
import type { PartitionSlot } from '../../../data/index.ts';
import { Participant } from '../../exchange/participant.ts';
import { createStrategy, packingOf } from '../../exchange/strategies.ts';
import type { Way } from '../../exchange/strategy.ts';
import { fromTensors, toTensors } from '../../model/weight-layout.ts';
import type {
  Evaluation,
  MergeOutcome,
  Sender,
  Snapshot,
  TrainingSlot,
  Updated,
  ValidatedSnapshot,
} from '../../types.ts';
import type { Hooks } from './hooks.ts';
import type { Handlers } from './operation.ts';
import type { coreOperations } from './operations.ts';
import type { StepPolicy, Trainable } from './trainable.ts';

/** Owns the weights of one model in training, and connects it with the strategy of the fleet. operations.ts says what the methods do. */
export class Core implements Handlers<typeof coreOperations> {
  readonly participant: Participant;
  readonly #model: Trainable;
  readonly #hooks: readonly Hooks[];
  readonly #steps: StepPolicy;
  readonly #untrainedLoss: number;
  /** Evaluation of the present weights; undefined once they have changed. */
  #evaluation: Evaluation | undefined;

  /** @param start the first weights, which are equal on all validators. They are copied */
  constructor(model: Trainable, start: Float32Array, hooks: readonly Hooks[]) {
    const { uid, spec } = model.init;
    this.#model = model;
    this.#hooks = hooks;
    this.#steps = hooks.reduce((inner, feature) => feature.steps?.(inner) ?? inner, model.steps);
    const ofFeatures: Hooks['participant'] = Object.assign({}, ...hooks.map(({ participant }) => participant));
    const exchange = model.exchange((weights, age) => this.#steps.train(weights, age));
    this.#untrainedLoss = exchange.trainee.baselineLoss;
    this.participant = new Participant({
      uid,
      start,
      strategy: createStrategy(spec.learning, model.layout.size),
      packing: packingOf(spec.learning.compression),
      ...ofFeatures,
      ...exchange,
      isLoadedEachTime: hasCommonRounds(spec),
    });
  }

  get age(): number {
    return this.participant.own.age;
  }

  update(leased = 0): Updated {
    this.forgetEvaluation();
    const updated = this.#steps.update(() => this.participant.update(), leased);
    // In common rounds, the members choose the best weights together.
    if (hasCommonRounds(this.#model.init.spec)) return updated;
    // Without steps, the age at which the next validation is due may never come.
    const isForced = updated.end === 'now' || (updated.isLeased === true && leased === 0);
    this.#model.validation?.observe(this.participant.average, updated.age, isForced);
    return updated;
  }

  repartition(slot: TrainingSlot): void {
    this.#model.repartition(slot);
    for (const feature of this.#hooks) feature.onRepartition?.(slot);
  }

  message(way?: Way): Uint8Array | undefined {
    return this.participant.message(way);
  }

  merge(bytes: Uint8Array, given?: Sender): MergeOutcome {
    const sender = this.#hooks.reduce((weighed, feature) => feature.weigh?.(weighed) ?? weighed, given);
    this.forgetEvaluation();
    if (sender?.isMeasured !== true) return this.participant.merge(bytes, sender);
    const { own } = this.participant;
    const loss = (): number => this.#model.validation?.lossOf(own.flat) ?? this.#model.score(own.flat).loss;
    const before = loss();
    const outcome = this.participant.merge(bytes, sender);
    return outcome.accepted ? { ...outcome, losses: { before, after: loss() } } : outcome;
  }

  evaluate(snapshot?: Snapshot): Evaluation {
    if (snapshot !== undefined) return this.#model.test(this.weightsOf(snapshot));
    this.#evaluation ??= this.#model.test(this.participant.average);
    return this.#hooks.reduce((evaluation, feature) => feature.describe?.(evaluation) ?? evaluation, this.#evaluation);
  }

  validate(snapshot?: Snapshot, part?: PartitionSlot): number | undefined {
    const weights = this.weightsOf(snapshot);
    return part === undefined ? this.#model.validation?.lossOf(weights) : this.#model.validatePart?.(weights, part);
  }

  fitScale(snapshot: Snapshot, sites: number): number | undefined {
    return this.#model.fitScale?.(this.weightsOf(snapshot), sites);
  }

  judge(snapshot: Snapshot): readonly number[] | undefined {
    return this.#model.judge(this.weightsOf(snapshot));
  }

  score(snapshot?: Snapshot): Evaluation {
    return this.#model.score(this.weightsOf(snapshot));
  }

  untrainedLoss(): number {
    return this.#untrainedLoss;
  }

  renewOptimizer(): void {
    this.#model.renewOptimizer?.();
  }

  snapshot(): Snapshot {
    return { age: this.age, tensors: toTensors(this.participant.average, this.#model.layout) };
  }

  trainedWeights(): Uint8Array {
    return littleEndian(this.participant.own.flat.slice());
  }

  best(limit: number): ValidatedSnapshot | undefined {
    const { validation, init, layout } = this.#model;
    const best = validation?.best;
    const isPinned = validation?.isFinal === true && hasOwnProbe(init.spec.data);
    if (best === undefined || (best.loss >= limit && !isPinned)) return undefined;
    return {
      age: best.age,
      tensors: toTensors(best.flat, layout),
      validationLoss: best.loss,
      ...(isPinned && { isPinned }),
    };
  }

  load(snapshot: Snapshot): void {
    const weights = this.weightsOf(snapshot);
    if (!Number.isSafeInteger(snapshot.age) || snapshot.age < 0) {
      throw new ModelError(`The weights have age ${snapshot.age}, which is not a number of updates.`);
    }
    this.forgetEvaluation();
    this.participant.load(weights, snapshot.age);
    for (const feature of this.#hooks) feature.onLoad?.();
  }

  /**
   * The flat weights of a snapshot. Without one, these are the local weights that are evaluated and served, and not a copy of them.
   * @throws ModelError if the snapshot belongs to another model
   */
  weightsOf(snapshot?: Snapshot): Float32Array {
    return snapshot === undefined ? this.participant.average : fromTensors(snapshot.tensors, this.#model.layout);
  }

  /** A feature calls this when it changes `participant.average`. */
  forgetEvaluation(): void {
    this.#evaluation = undefined;
  }
}
