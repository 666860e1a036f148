import type { LoraSettings } from '../../../../api/index.ts';
import type { Random } from '../../../../lib/base/index.ts';
import { allFinite } from '../../../../lib/codec/index.ts';
import type { Labels } from '../../../data/index.ts';
import { type AdapterNetwork, type AdapterSession, isAdapterTensor } from '../../../pretrained/index.ts';
import { type Layout, layoutOf, mergeInto } from '../../model/weight-layout.ts';
import type { Compiled } from '../../runtime/compiled-model.ts';
import { rateAt } from '../../runtime/learning-rate.ts';
import type { ClippingTrainer } from '../../runtime/trainer.ts';
import type { Task } from '../../task/task.ts';
import type { NamedTensor } from '../../types.ts';
import { AdamW } from './adamw.ts';
import { type RowClippingOptions, rowClipping } from './row-clipping.ts';

/**
 * A step of Adam moves an output of the head by up to its rate times the L1 norm of the embedding, which is 15 for one model and 600 for
 * another. The head's rate is chosen so that this product is the adapter's rate times this factor.
 */
const HEAD_GAIN = { crossEntropy: 1000, other: 100 } as const;

export interface LoraModelOptions<Example> {
  readonly network: AdapterNetwork<Example>;
  /** Is owned by the model from now on. */
  readonly session: AdapterSession<Example>;
  /** Name of the executor. */
  readonly runtime: string;
  /** Whether that is exact. Then the optimizer is too. */
  readonly isExact?: boolean;
  readonly task: Task;
  /** Width of the table. */
  readonly columns: number;
  readonly exampleOf: (row: Float32Array, label: number) => Example;
  readonly settings: LoraSettings;
  readonly decaySteps: number | undefined;
  /** See Schedule.factor. Default: 1. */
  readonly rateFactor?: (age: number, validators: number) => number;
  /** See Schedule.firstAge. Default: 0. */
  readonly firstAge?: () => number;
  /** Present with `learning.privacy`. */
  readonly privacy?: Pick<RowClippingOptions, 'headRows'> | undefined;
  /** Gives the first weights, and must be seeded equally on all validators. */
  readonly random: Random;
  /** Writes an existing adapter into the first weights. */
  readonly start?: ((tensors: readonly NamedTensor[]) => void) | undefined;
}

/** A LoRA adapter in training, with the head if the model is an encoder. The weights of the base are not part of it. */
export class LoraModel<Example> implements Compiled {
  readonly layout: Layout;
  readonly task: Task;
  readonly runtime: string;
  readonly isConvolutional = false;
  readonly notes = [];
  readonly clipping?: ClippingTrainer;
  /** The numbers of tokens that were computed so far. */
  readonly tokens = { trained: 0, evaluated: 0 };
  /** The size of the fleet. */
  validators = 1;
  readonly #options: LoraModelOptions<Example>;
  readonly #weights: Float32Array;
  /** Views of the weights. */
  readonly #tensors: readonly NamedTensor[];
  readonly #optimizer: AdamW;

  constructor(options: LoraModelOptions<Example>) {
    this.#options = options;
    this.layout = layoutOf(options.network.parameters);
    this.task = options.task;
    this.runtime = options.runtime;
    this.#weights = new Float32Array(this.layout.size);
    this.#tensors = this.layout.slots.map(({ name, shape, offset, length }) => {
      return { name, shape, data: this.#weights.subarray(offset, offset + length) };
    });
    this.#optimizer = new AdamW(this.layout.size, options.settings, options.isExact);
    if (options.privacy !== undefined)
      this.clipping = rowClipping({
        ...options.privacy,
        gradients: (features, labels) => this.#gradients(features, labels),
        descend: (gradient, age, embeddingNorm) => this.#descend(gradient, 1, age, embeddingNorm),
      });
    // As in peft: A is uniform and B is zero, so the model starts as its base.
    for (const { name, shape, data } of this.#tensors) {
      if (name.endsWith('.lora_A.weight'))
        data.set(data.map(() => (2 * options.random() - 1) / Math.sqrt(shape[1] ?? 1)));
    }
    options.start?.(this.#tensors);
  }

  write(flat: Float32Array): void {
    this.#weights.set(flat);
  }

  blend(flat: Float32Array, share: number): void {
    mergeInto(this.#weights, flat, share);
  }

  /** Adam's moments do not follow merges. */
  followMerge(): void {}

  read(into: Float32Array): boolean {
    if (!allFinite(this.#weights)) return false;
    into.set(this.#weights);
    return true;
  }

  state(into?: Uint8Array): Uint8Array {
    return this.#optimizer.state(into);
  }

  restore(state: Uint8Array): boolean {
    return this.#optimizer.restore(state);
  }

  /** Adapters are trained without dropout. */
  reseed(): void {}

  step(features: Float32Array, labels: Labels, age: number): number {
    const { loss, weight, flat, embeddingNorm } = this.#gradients(features, labels);
    // Classes may have the weight 0.
    if (weight === 0) return 0;
    return this.#descend(flat, weight, age, embeddingNorm) ? loss / weight : Number.NaN;
  }

  /** For the tasks of a round. They all start from one state, so their mean would keep the noise in its momentum. See ADR 86. */
  withoutMomentum<T>(takeSteps: () => T): T {
    return this.#optimizer.withoutMomentum(takeSteps);
  }

  logits(features: Float32Array): Float32Array {
    const outputs = this.#options.session.outputs(this.#examples(features, [], 'evaluated'), this.#tensors);
    return Float32Array.from(outputs.flatMap((row) => [...row]));
  }

  dispose(): void {
    this.#options.session.dispose();
  }

  #gradients(features: Float32Array, labels: Labels) {
    return this.#options.session.gradients(this.#examples(features, labels, 'trained'), this.#tensors);
  }

  /** See AdamW.step. */
  #descend(sums: Float32Array, divisor: number, age: number, embeddingNorm: number): boolean {
    const { settings, decaySteps, firstAge } = this.#options;
    const steps = Math.max(0, age - 1 - (firstAge?.() ?? 0));
    const rate =
      rateAt(settings.learningRate(this.validators), decaySteps, steps) *
      (this.#options.rateFactor?.(steps, this.validators) ?? 1);
    const gain = this.task.lossName === 'crossEntropy' ? HEAD_GAIN.crossEntropy : HEAD_GAIN.other;
    const groups = this.layout.slots.map((slot) => ({
      ...slot,
      rate: isAdapterTensor(slot) ? rate : (rate * gain) / Math.max(1, embeddingNorm),
      isDecayed: isAdapterTensor(slot),
    }));
    return this.#optimizer.step(this.#weights, sums, divisor, groups);
  }

  #examples(features: Float32Array, labels: ArrayLike<number>, use: 'trained' | 'evaluated'): readonly Example[] {
    const { columns, exampleOf, network } = this.#options;
    return Array.from({ length: features.length / columns }, (_, row) => {
      const example = exampleOf(features.subarray(row * columns, (row + 1) * columns), labels[row] ?? 0);
      this.tokens[use] += network.tokensOf(example);
      return example;
    });
  }
}
