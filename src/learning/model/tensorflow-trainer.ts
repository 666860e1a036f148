import type { GradSaveFunc, Optimizer, Scalar, Tensor, Variable } from '@tensorflow/tfjs-core';
import type { LayersModel } from '@tensorflow/tfjs-layers';
import type { Backend } from './backend.ts';
import type { MomentumOptions } from './momentum.ts';
import { TensorFlowMomentum } from './tensorflow-momentum.ts';
import type { Trainer } from './trainer.ts';
import { allFinite, type Layout, mergeInto, type Slot } from './weight-layout.ts';

/** How a TensorFlowTrainer learns. */
export interface TensorFlowOptions extends MomentumOptions {
  readonly optimizer: 'sgd' | 'adam' | { readonly lambda: string | undefined };
  /** Learning rate of the step that leads to this age. */
  readonly rate: (age: number) => number;
  /** How many numbers a record has. */
  readonly columns: number;
  readonly classes: number;
}

/** Computes with TensorFlow.js. All tensors besides the variables of the model are disposed of. */
export class TensorFlowTrainer implements Trainer {
  readonly #backend: Backend;
  readonly #model: LayersModel;
  readonly #layout: Layout;
  readonly #variables: readonly Variable[];
  readonly #trainable: Variable[];
  readonly #optimizer: Optimizer | TensorFlowMomentum | Pegasos;
  readonly #rate: (age: number) => number;
  readonly #columns: number;
  readonly #classes: number;

  constructor(backend: Backend, model: LayersModel, layout: Layout, options: TensorFlowOptions) {
    const { optimizer, momentum, rate, columns, classes } = options;
    this.#backend = backend;
    this.#model = model;
    this.#columns = columns;
    this.#classes = classes;
    this.#layout = layout;
    this.#variables = model.layers.flatMap(({ weights }) => weights.map((weight) => weight.read() as Variable));
    this.#trainable = model.trainableWeights.map((weight) => weight.read() as Variable);
    this.#rate = rate;
    if (typeof optimizer === 'object') this.#optimizer = new Pegasos(backend, optimizer.lambda);
    else if (optimizer === 'sgd' && momentum > 0) this.#optimizer = new TensorFlowMomentum(backend, options);
    else this.#optimizer = backend.core.train[optimizer](rate(1));
  }

  write(flat: Float32Array): void {
    // Copied, because a backend may keep the array.
    this.#assign(({ offset, length }) => flat.slice(offset, offset + length));
  }

  blend(flat: Float32Array, share: number): void {
    this.#assign(({ offset, length }, variable) => {
      const values = (variable.dataSync() as Float32Array).slice();
      mergeInto(values, flat.subarray(offset, offset + length), share);
      return values;
    });
  }

  follow(from: Float32Array, to: Float32Array, share: number, age: number): void {
    if (!(this.#optimizer instanceof TensorFlowMomentum)) return;
    const factor = -share / this.#rate(age);
    for (const [nth, { offset, length }] of this.#layout.slots.entries()) {
      const change = to.subarray(offset, offset + length).map((x, i) => factor * (x - (from[offset + i] as number)));
      this.#optimizer.add(this.#variables[nth] as Variable, change);
    }
  }

  read(into: Float32Array): boolean {
    const tensors = this.#variables.map((variable) => variable.dataSync() as Float32Array);
    if (!tensors.every(allFinite)) return false;
    this.#layout.slots.forEach(({ offset }, i) => {
      into.set(tensors[i] ?? [], offset);
    });
    return true;
  }

  step(features: Float32Array, labels: Int32Array, age: number): number {
    const { core } = this.#backend;
    const rows = labels.length;
    return core.tidy(() => {
      const inputs = core.tensor2d(features, [rows, this.#columns]);
      const targets = core.tensor2d(this.#oneHot(labels), [rows, this.#classes]);
      const { value, grads } = core.variableGrads(() => {
        const logits = this.#model.apply(inputs, { training: true }) as Tensor;
        return this.#optimizer instanceof Pegasos
          ? this.#optimizer.loss(logits, targets)
          : this.#crossEntropy(logits, targets);
      }, this.#trainable);
      if (this.#optimizer instanceof Pegasos) this.#optimizer.step(this.#trainable, grads, age);
      else if (this.#optimizer instanceof TensorFlowMomentum)
        this.#optimizer.step(this.#trainable, grads, this.#rate(age));
      else {
        this.#setRate(this.#optimizer, age);
        this.#optimizer.applyGradients(grads);
      }
      return value.dataSync()[0] ?? Number.NaN;
    });
  }

  logits(features: Float32Array): Float32Array {
    const { core } = this.#backend;
    let logits = new Float32Array();
    // Not returned from `tidy`, which would search each number of the array for tensors.
    core.tidy(() => {
      const inputs = core.tensor2d(features, [features.length / this.#columns, this.#columns]);
      logits = (this.#model.apply(inputs, { training: false }) as Tensor).dataSync() as Float32Array<ArrayBuffer>;
    });
    return logits;
  }

  dispose(): void {
    if (!(this.#optimizer instanceof Pegasos)) this.#optimizer.dispose();
    this.#model.dispose();
  }

  /** Mean cross-entropy, with its gradient softmax - targets. Automatic differentiation would take a fifth of a small network's step. */
  #crossEntropy(logits: Tensor, targets: Tensor): Scalar {
    const { core } = this.#backend;
    const rows = targets.shape[0] as number;
    return core.customGrad<Scalar>((...given) => {
      const [x, save] = given as [Tensor, GradSaveFunc];
      const logs = core.logSoftmax(x);
      save([logs]);
      return {
        value: core.div(core.sum(core.mul(targets, logs)), -rows),
        // The first argument is always 1, since nothing is computed from the loss.
        gradFunc: (_, [kept]) => core.div(core.sub(core.exp(kept as Tensor), targets), rows),
      };
    })(logits);
  }

  /** Gives each variable new values. */
  #assign(valuesOf: (slot: Slot, variable: Variable) => Float32Array): void {
    this.#layout.slots.forEach((slot, i) => {
      const variable = this.#variables[i] as Variable;
      const value = this.#backend.core.tensor(valuesOf(slot, variable), [...slot.shape], 'float32');
      variable.assign(value);
      value.dispose();
    });
  }

  #setRate(optimizer: Optimizer, age: number): void {
    // SGD has a setter. Adam has none, and reads the field in every step.
    const settable = optimizer as unknown as { learningRate: number; setLearningRate?(rate: number): void };
    const rate = this.#rate(age);
    if (settable.setLearningRate === undefined) settable.learningRate = rate;
    else if (settable.learningRate !== rate) settable.setLearningRate(rate);
  }

  #oneHot(labels: Int32Array): Float32Array {
    const targets = new Float32Array(labels.length * this.#classes);
    labels.forEach((label, i) => {
      targets[i * this.#classes + label] = 1;
    });
    return targets;
  }
}

const DEFAULT_LAMBDA = '0.0001';

/**
 * Pegasos, primal sub-gradient descent for a linear support vector machine (Shalev-Shwartz, Singer, Srebro 2007). For gossip learning,
 * t is the model's age. With step size 1 / (lambda t) and objective lambda/2 |w|^2 + hinge loss, a step is
 * w <- (1 - 1/t) w + 1/(lambda t) mean(y x) over the records within the margin. Then |w| is limited to 1/sqrt(lambda).
 * The model has a weight vector for each class, w/2 and -w/2, so that it has one output for each class like all models.
 */
class Pegasos {
  readonly #core: Backend['core'];
  readonly #lambda: number;

  constructor({ core }: Backend, lambda: string = DEFAULT_LAMBDA) {
    this.#core = core;
    this.#lambda = Number(lambda);
  }

  /** Mean hinge loss of records with two logits each. @param targets one-hot labels */
  loss(logits: Tensor, targets: Tensor): Scalar {
    const core = this.#core;
    // +1 for the label, -1 for the other class.
    const margins = core.sum(core.mul(logits, core.sub(core.mul(targets, 2), 1)), -1);
    return core.mean(core.relu(core.sub(1, margins))) as Scalar;
  }

  step(weights: readonly Variable[], gradients: Readonly<Record<string, Tensor>>, age: number): void {
    const core = this.#core;
    const longest = 1 / Math.sqrt(2 * this.#lambda);
    for (const weight of weights) {
      const gradient = gradients[weight.name];
      if (gradient === undefined) continue;
      const moved = core.sub(core.mul(weight, 1 - 1 / age), core.mul(gradient, 1 / (2 * this.#lambda * age)));
      const length = core.maximum(core.norm(moved), longest);
      weight.assign(core.mul(moved, core.div(longest, length)) as typeof weight);
    }
  }
}
