import type { NamedTensorMap, SGDOptimizer, Tensor, Variable } from '@tensorflow/tfjs-core';
import { allFinite } from '../../../../lib/codec/index.ts';
import type { Labels } from '../../../data/index.ts';
import { type Layout, mergeInto, type Slot } from '../../model/weight-layout.ts';
import type { Task } from '../../task/task.ts';
import { type Restorable, STATELESS, unsignZeros } from '../optimizer-state.ts';
import type { Runtime, TrainerOptions } from '../runtime.ts';
import { type ClippingTrainer, clipFactor, type Trainer } from '../trainer.ts';
import type { Backend } from './backend.ts';
import type { BuiltModel } from './build-model.ts';
import { Pegasos } from './pegasos.ts';
import { withinRange } from './range-guard.ts';
import { Regularization } from './regularization.ts';
import { TensorFlowAdam } from './tensorflow-adam.ts';
import { TensorFlowMomentum } from './tensorflow-momentum.ts';

/** Supports every model. */
export const tensorFlowRuntime: Runtime = {
  name: 'tensorflow',
  inexact({ name, core }) {
    if (name !== 'wasm') return `The backend ${name} does not compute this model exactly. Use the default backend.`;
    // TensorFlow.js has another build for such processors, which sums in another order.
    if (core.env().getBool('WASM_HAS_SIMD_SUPPORT')) return undefined;
    return 'The processor lacks WebAssembly SIMD, which exact arithmetic needs. Use a node with SSE 4.1 or NEON.';
  },
  createTrainer: (options) => new TensorFlowTrainer(options),
};

/** Computes with TensorFlow.js. All tensors besides the variables of the model are disposed of. */
export class TensorFlowTrainer implements Trainer, ClippingTrainer {
  readonly #backend: Backend;
  readonly #model: BuiltModel;
  readonly #layout: Layout;
  readonly #variables: readonly Variable[];
  readonly #trainable: Variable[];
  readonly #optimizer: SGDOptimizer | TensorFlowAdam | TensorFlowMomentum | Pegasos;
  readonly #restorable: Restorable;
  readonly #isExact: boolean;
  readonly #regularization: Regularization;
  readonly #weightDecay: number;
  readonly #rate: (age: number) => number;
  readonly #columns: number;
  readonly #task: Task;

  constructor(options: TrainerOptions) {
    const { backend, architecture, model, layout, task, optimizer, momentum, rate, columns } = options;
    this.#backend = backend;
    this.#model = model;
    this.#columns = columns;
    this.#task = task;
    this.#layout = layout;
    this.#variables = model.layers.flatMap(({ weights }) => weights.map((weight) => weight.read() as Variable));
    this.#trainable = model.trainableWeights.map((weight) => weight.read() as Variable);
    this.#rate = rate;
    const named = new Map(layout.slots.map(({ name }, i) => [name, this.#variables[i] as Variable]));
    this.#regularization = new Regularization(backend.core, model.graph, named);
    // Pegasos has a decay of its own.
    this.#weightDecay = architecture.preset === 'pegasos' ? 0 : options.weightDecay;
    if (architecture.preset === 'pegasos') this.#optimizer = new Pegasos(backend, architecture);
    else if (optimizer === 'adam') this.#optimizer = new TensorFlowAdam(backend, this.#trainable);
    else if (momentum > 0) this.#optimizer = new TensorFlowMomentum(backend, this.#trainable, options);
    else this.#optimizer = backend.core.train.sgd(rate(1));
    this.#restorable = 'restore' in this.#optimizer ? this.#optimizer : STATELESS;
    this.#isExact = options.isExact && tensorFlowRuntime.inexact(backend) === undefined;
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
    if (this.#isExact) unsignZeros(into.subarray(0, this.#layout.size));
    return true;
  }

  state(into?: Uint8Array): Uint8Array {
    return this.#restorable.state(into);
  }

  restore(state: Uint8Array): boolean {
    return this.#restorable.restore(state);
  }

  reseed(seed: number): void {
    this.#model.masks.reseed(seed);
  }

  step(features: Float32Array, labels: Labels, age: number): number {
    return this.#backend.core.tidy(() => {
      const compute = () => this.#gradients(features, labels);
      const found = this.#isExact ? withinRange(this.#backend, compute) : compute();
      // An overflow counts as divergence, also where a kernel would hide it.
      if (found === undefined) this.#assign(({ length }) => new Float32Array(length).fill(Number.NaN));
      else this.#apply(found.grads, age);
      return found?.value.dataSync()[0] ?? Number.NaN;
    });
  }

  /** Computes one row at a time, which works for every layer. */
  addClipped(features: Float32Array, labels: Labels, clip: number, sum: Float64Array): void {
    for (let row = 0; row < labels.length; row++) {
      this.#backend.core.tidy(() => {
        const record = features.slice(row * this.#columns, (row + 1) * this.#columns);
        const { grads } = this.#gradients(record, labels.subarray(row, row + 1));
        const parts = this.#variables.map(({ name }) => grads[name]?.dataSync() ?? []);
        let squares = 0;
        for (const part of parts) for (let i = 0; i < part.length; i++) squares += (part[i] as number) ** 2;
        const factor = clipFactor(squares, clip);
        if (factor === 0) return;
        for (const [nth, { offset }] of this.#layout.slots.entries()) {
          const part = parts[nth] ?? [];
          for (let i = 0; i < part.length; i++)
            sum[offset + i] = (sum[offset + i] as number) + factor * (part[i] as number);
        }
      });
    }
  }

  descend(gradient: Float32Array, age: number): void {
    const { core } = this.#backend;
    core.tidy(() => {
      const gradients: NamedTensorMap = {};
      for (const [nth, { offset, length, shape }] of this.#layout.slots.entries()) {
        const variable = this.#variables[nth] as Variable;
        if (this.#trainable.includes(variable))
          gradients[variable.name] = core.tensor(gradient.slice(offset, offset + length), [...shape]);
      }
      this.#apply(gradients, age);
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
    return this.#isExact ? unsignZeros(logits) : logits;
  }

  dispose(): void {
    if (!(this.#optimizer instanceof Pegasos)) this.#optimizer.dispose();
    this.#model.dispose();
  }

  /** The mean loss of the rows, and its gradients. To be called within `tidy`. */
  #gradients(features: Float32Array, labels: Labels): { readonly value: Tensor; readonly grads: NamedTensorMap } {
    const { core } = this.#backend;
    const rows = labels.length;
    const inputs = core.tensor2d(features, [rows, this.#columns]);
    const targets = core.tensor2d(this.#task.targets(labels), [rows, this.#task.output.units]);
    return core.variableGrads(() => {
      const logits = this.#model.apply(inputs, { training: true }) as Tensor;
      return this.#task.batchLoss(core, logits, targets);
    }, this.#trainable);
  }

  /** Updates the weights. To be called within `tidy`. */
  #apply(gradients: NamedTensorMap, age: number): void {
    this.#regularization.penalize(gradients);
    this.#regularization.decay(1 - this.#rate(age) * this.#weightDecay);
    if (this.#optimizer instanceof Pegasos) this.#optimizer.step(this.#trainable, gradients, age);
    else if ('step' in this.#optimizer) this.#optimizer.step(gradients, this.#rate(age));
    else {
      this.#optimizer.setLearningRate(this.#rate(age));
      this.#optimizer.applyGradients(gradients);
    }
    this.#regularization.constrain();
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
}
