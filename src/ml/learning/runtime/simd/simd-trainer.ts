import { allFinite } from '../../../../lib/codec/index.ts';
import type { Labels } from '../../../data/index.ts';
import { createMemory, loadMultiplyAdd, ROWS, type WasmMemory } from '../../../simd/index.ts';
import { mergeInto } from '../../model/weight-layout.ts';
import type { MomentumOptions } from '../momentum.ts';
import { STATELESS } from '../optimizer-state.ts';
import { type ClippingTrainer, clipFactor, type Trainer } from '../trainer.ts';
import { Adam } from './adam.ts';
import type { Layer } from './layers.ts';
import type { SimdLoss } from './losses.ts';
import { Momentum } from './momentum.ts';
import type { Optimizer } from './optimizer.ts';
import { loadPixelKernels } from './pixels.ts';
import { eachRange, type PlacedLayer, type Placement, placementOf, scatter } from './placement.ts';
import { SimdPooling } from './pooling-layer.ts';
import { loadRelu } from './relu.ts';
import type { SimdLayer, Workspace } from './simd-layer.ts';
import { WeightDecay } from './weight-decay.ts';
import { SimdWeighted } from './weighted-layer.ts';

const FLOAT_BYTES = Float32Array.BYTES_PER_ELEMENT;

/** The hyperparameters of a SimdTrainer. */
export interface SimdOptions extends MomentumOptions {
  readonly loss: SimdLoss;
  readonly optimizer: 'sgd' | 'adam';
  /** Each step multiplies kernels by 1 - rate * weightDecay. */
  readonly weightDecay: number;
  /** Learning rate of the step that leads to this age. */
  readonly rate: (age: number) => number;
  /** Maximum number of rows in a step. */
  readonly batchSize: number;
  /** Whether `addClipped` and `descend` are used, which need more memory. */
  readonly isPrivate: boolean;
  /** Whether the results have the same bits on every processor. */
  readonly isExact: boolean;
}

/**
 * Trains dense layers, convolutions and max pooling with WebAssembly SIMD. The steps are the same as in
 * TensorFlow.js, but much faster for small models, because no operation allocates tensors or records a gradient function. See ADR
 * 23.
 */
export class SimdTrainer implements Trainer, ClippingTrainer {
  readonly #options: SimdOptions;
  readonly #placement: Placement;
  readonly #first: PlacedLayer;
  readonly #last: PlacedLayer;
  readonly #layers: readonly SimdLayer[];
  /** The same layers on the same memory, with fused multiply-adds where the processor has them. */
  readonly #fastest: readonly SimdLayer[];
  readonly #heap: Float32Array;
  readonly #block: number;
  /** Undefined for plain SGD. */
  readonly #optimizer: Optimizer | undefined;
  readonly #decay: WeightDecay | undefined;

  private constructor(
    memory: WasmMemory,
    placement: Placement,
    options: SimdOptions,
    space: Workspace,
    optimizer: Optimizer | undefined,
  ) {
    this.#options = options;
    this.#placement = placement;
    this.#first = placement.layers[0] as PlacedLayer;
    this.#last = placement.layers.at(-1) as PlacedLayer;
    const layersIn = (used: Workspace): readonly SimdLayer[] =>
      placement.layers.map((layer) =>
        layer.kind === 'pooling' ? new SimdPooling(layer, used) : new SimdWeighted(layer, used),
      );
    this.#layers = layersIn(space);
    const fused = options.isExact ? loadMultiplyAdd(memory, placement.strip) : undefined;
    this.#fastest = fused === undefined ? this.#layers : layersIn({ ...space, multiplyAdd: fused });
    this.#heap = space.heap;
    this.#block = space.block;
    this.#optimizer = optimizer;
    if (options.weightDecay > 0) this.#decay = new WeightDecay(memory, placement.decay, options.weightDecay);
  }

  /** Undefined if the processor lacks WebAssembly SIMD, or the model is too large for its memory. */
  static create(layers: readonly Layer[], options: SimdOptions): SimdTrainer | undefined {
    const isAdam = options.optimizer === 'adam';
    const hasMomentum = !isAdam && options.momentum > 0;
    const placement = placementOf(layers, options.batchSize, isAdam ? 2 : Number(hasMomentum), options.isPrivate);
    const memory = createMemory(placement.size * FLOAT_BYTES);
    if (memory === undefined) return undefined;
    const multiplyAdd = loadMultiplyAdd(memory, placement.strip, ROWS, options.isExact);
    if (multiplyAdd === undefined) return undefined;
    const heap = new Float32Array(memory.buffer);
    heap.fill(1, placement.ones, placement.ones + ROWS);
    const space = { ...placement, heap, multiplyAdd, pixels: loadPixelKernels(memory), relu: loadRelu(memory) };
    if (isAdam) return new SimdTrainer(memory, placement, options, space, new Adam(memory, space, options.isExact));
    const momentum = hasMomentum ? new Momentum(memory, space, options, options.isExact) : undefined;
    return new SimdTrainer(memory, placement, options, space, momentum);
  }

  write(flat: Float32Array): void {
    scatter(this.#placement.layers, flat, this.#heap);
  }

  blend(flat: Float32Array, share: number): void {
    eachRange(this.#placement.layers, (position, start, end) => {
      mergeInto(this.#heap.subarray(position, position + end - start), flat.subarray(start, end), share);
    });
  }

  follow(from: Float32Array, to: Float32Array, share: number, age: number): void {
    if (this.#optimizer instanceof Momentum) this.#optimizer.add(from, to, -share / this.#options.rate(age));
  }

  read(into: Float32Array): boolean {
    let areFinite = true;
    eachRange(this.#placement.layers, (position, start, end) => {
      areFinite &&= allFinite(this.#heap.subarray(position, position + end - start));
    });
    if (!areFinite) return false;
    eachRange(this.#placement.layers, (position, start, end) => {
      into.set(this.#heap.subarray(position, position + end - start), start);
    });
    return true;
  }

  state(into?: Uint8Array): Uint8Array {
    return (this.#optimizer ?? STATELESS).state(into);
  }

  restore(state: Uint8Array): boolean {
    return (this.#optimizer ?? STATELESS).restore(state);
  }

  reseed(): void {
    // These layers have no randomness.
  }

  step(features: Float32Array, labels: Labels, age: number): number {
    const rows = labels.length;
    const rate = this.#options.rate(age);
    this.#forward(features, rows);
    // Plain SGD accumulates gradients directly into the weights, so they are scaled by the learning rate from the start.
    const scale = this.#optimizer === undefined ? -rate / rows : 1 / rows;
    const loss = this.#options.loss(this.#heap, this.#last.output, labels, scale);
    this.#optimizer?.begin(rate);
    for (const layer of this.#layers.toReversed()) {
      layer.backward(rows);
      layer.update?.(rows, (kind, weights, count, addGradients) => {
        if (kind === 'kernel') this.#decay?.apply(weights, count, rate);
        this.#update(weights, count, addGradients);
      });
    }
    this.#optimizer?.end?.(rate);
    return loss / rows;
  }

  addClipped(features: Float32Array, labels: Labels, clip: number, sum: Float64Array): void {
    const { layers, weights, sum: at } = this.#placement;
    const [heap, rows] = [this.#heap, labels.length];
    const weighted = this.#layers.filter((layer) => layer instanceof SimdWeighted);
    this.#forward(features, rows);
    this.#options.loss(heap, this.#last.output, labels, 1);
    for (const layer of this.#layers.toReversed()) layer.backward(rows);
    const norms = new Float64Array(rows);
    for (const layer of weighted) layer.addSquaredNorms(norms);
    const factors = norms.map((squaredNorm) => clipFactor(squaredNorm, clip));
    heap.fill(0, at, at + weights);
    for (const layer of weighted) {
      layer.scaleGradients(factors);
      layer.update(rows, (_kind, position, _count, addGradients) => addGradients(at + position));
    }
    eachRange(layers, (position, start, end) => {
      for (let i = start, from = at + position; i < end; i++) sum[i] = (sum[i] as number) + (heap[from++] as number);
    });
  }

  descend(gradient: Float32Array, age: number): void {
    const { layers, weights, sum: at } = this.#placement;
    const [heap, rate] = [this.#heap, this.#options.rate(age)];
    heap.fill(0, at, at + weights);
    scatter(layers, gradient, heap.subarray(at));
    for (const layer of layers)
      if (layer.kind === 'weighted') this.#decay?.apply(layer.kernel, layer.height * layer.width, rate);
    if (this.#optimizer === undefined) {
      for (let i = 0; i < weights; i++) heap[i] = (heap[i] as number) - rate * (heap[at + i] as number);
      return;
    }
    this.#optimizer.begin(rate);
    this.#optimizer.update(0, at, weights);
    this.#optimizer.end?.(rate);
  }

  logits(features: Float32Array, arithmetic?: 'fastest'): Float32Array {
    const layers = arithmetic === 'fastest' ? this.#fastest : this.#layers;
    const { height, width, channels } = this.#first.input;
    const { at, pixel, channels: classes } = this.#last.output;
    const columns = height * width * channels;
    const rows = features.length / columns;
    const logits = new Float32Array(rows * classes);
    for (let start = 0; start < rows; start += this.#placement.records) {
      const end = Math.min(start + this.#placement.records, rows);
      this.#forward(features.subarray(start * columns, end * columns), end - start, layers);
      for (let row = start, from = at; row < end; row++, from += pixel) {
        logits.set(this.#heap.subarray(from, from + classes), row * classes);
      }
    }
    return logits;
  }

  dispose(): void {
    // The memory is freed with this object.
  }

  #forward(features: Float32Array, rows: number, layers = this.#layers): void {
    this.#heap.set(features, this.#first.input.at);
    for (const layer of layers) layer.forward(rows);
  }

  /** Updates `count` weights. @param addGradients accumulates their gradients at a position */
  #update(weights: number, count: number, addGradients: (into: number) => void): void {
    if (this.#optimizer === undefined) {
      addGradients(weights);
      return;
    }
    this.#heap.fill(0, this.#block, this.#block + count);
    addGradients(this.#block);
    this.#optimizer.update(weights, this.#block, count);
  }
}
