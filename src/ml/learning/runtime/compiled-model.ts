import { BATCH_NORMALIZATION_REFUSED, stepSizeOf } from '../../../api/index.ts';
import { encoderOf, type Labels, ModelError } from '../../data/index.ts';
import { type Layout, layoutOf } from '../model/weight-layout.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { Task } from '../task/task.ts';
import { rateAt } from './learning-rate.ts';
import { followedShare } from './momentum.ts';
import { createTrainer } from './runtimes.ts';
import type { Backend } from './tensorflow/backend.ts';
import type { BuiltModel } from './tensorflow/build-model.ts';
import type { ClippingTrainer, Trainer } from './trainer.ts';

/** What an Engine needs of a model: a CompiledModel, or a LoRA adapter. */
export type Compiled = Pick<CompiledModel, keyof CompiledModel>;

/** A neural network with its task and optimizer, computed by the first runtime that supports it. */
export class CompiledModel implements Omit<Trainer, 'follow'> {
  /** The tensors that are exchanged, checkpointed and certified. Nothing else of a model leaves the runtime. */
  readonly layout: Layout;
  readonly task: Task;
  /** Name of the runtime that computes it. */
  readonly runtime: string;
  /** Whether the model has convolutions. */
  readonly isConvolutional: boolean;
  /** Sentences for the user about parts of the architecture that have no effect. */
  readonly notes: readonly string[];
  /** Present if the spec has `learning.privacy`. Then `step` must not be used. */
  readonly clipping?: ClippingTrainer;
  /** Why the model is not computed exactly although that was asked for, and what to change. */
  readonly inexact?: string;
  readonly #trainer: Trainer;
  readonly #encode: (features: Float32Array) => Float32Array;
  readonly #followed: number;

  /**
   * @param model is owned by this object from now on
   * @param isExact whether steps and outputs must have the same bits on every processor
   */
  constructor(
    backend: Backend,
    model: BuiltModel,
    { architecture, learning }: Pick<LearnableModelSpec, 'architecture' | 'learning'>,
    columns: number,
    task: Task,
    isExact = learning.audit !== undefined,
  ) {
    this.layout = layoutOf(
      model.layers.flatMap((layer) =>
        layer.weights.map((weight) => ({
          name: `${layer.name}/${weight.originalName.split('/').at(-1)}`,
          shape: weight.shape.map((side) => side ?? 1),
        })),
      ),
    );
    this.isConvolutional = model.layers.some((layer) => layer.getClassName().includes('Conv'));
    this.task = task;
    this.notes = model.graph.notes;
    const { learningRate, momentum, maxVelocity, weightDecay } = stepSizeOf(learning.optimizer);
    if (
      weightDecay > 0 &&
      !model.trainableWeights.some(({ originalName }) => /(kernel|embeddings)$/.test(originalName))
    ) {
      model.dispose();
      throw new ModelError(
        'learning.optimizer.weightDecay has no effect, because the model has no trainable kernel or embedding. Remove it.',
      );
    }
    const isPrivate = learning.privacy !== undefined;
    // The API server does not see the layers of architecture.from.
    if (isPrivate && model.graph.layers.some(({ className }) => className === 'BatchNormalization')) {
      model.dispose();
      throw new ModelError(BATCH_NORMALIZATION_REFUSED);
    }
    const { encoding } = model;
    this.#encode = encoding === undefined ? (features) => features : encoderOf(encoding, columns);
    const { runtime, trainer } = createTrainer({
      backend,
      architecture,
      model,
      layout: this.layout,
      task: this.task,
      columns: encoding?.length ?? columns,
      batchSize: learning.batchSize,
      isPrivate,
      isExact,
      optimizer: learning.optimizer.name,
      momentum,
      maxVelocity,
      weightDecay,
      rate: (age) => rateAt(learningRate, learning.optimizer.decaySteps, age - 1),
    });
    this.runtime = runtime.name;
    const inexact = isExact ? runtime.inexact(backend) : undefined;
    if (inexact !== undefined) this.inexact = inexact;
    this.#trainer = trainer;
    if (isPrivate) {
      this.clipping = {
        addClipped: (features, ...rest) => trainer.addClipped(this.#encode(features), ...rest),
        descend: (gradient, age) => trainer.descend(gradient, age),
      };
    }
    this.#followed = followedShare(momentum, learning.localSteps);
  }

  write(flat: Float32Array): void {
    this.#trainer.write(flat);
  }

  blend(flat: Float32Array, share: number): void {
    this.#trainer.blend(flat, share);
  }

  /** See Trainee.followMerge. */
  followMerge(weights: Float32Array, received: Float32Array, share: number, age: number): void {
    this.#trainer.follow(weights, received, this.#followed * share, age);
  }

  read(into: Float32Array): boolean {
    return this.#trainer.read(into);
  }

  state(into?: Uint8Array): Uint8Array {
    return this.#trainer.state(into);
  }

  restore(state: Uint8Array): boolean {
    return this.#trainer.restore(state);
  }

  reseed(seed: number): void {
    this.#trainer.reseed(seed);
  }

  step(features: Float32Array, labels: Labels, age: number): number {
    return this.#trainer.step(this.#encode(features), labels, age);
  }

  logits(features: Float32Array, arithmetic?: 'fastest'): Float32Array {
    return this.#trainer.logits(this.#encode(features), arithmetic);
  }

  dispose(): void {
    this.#trainer.dispose();
  }
}
