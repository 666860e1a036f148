import type { MomentumOptions } from '../momentum.ts';
import type { Trainer } from '../trainer.ts';
import { allFinite, mergeInto } from '../weight-layout.ts';
import { Adam } from './adam.ts';
import type { ComputedLayer, Workspace } from './computed-layer.ts';
import { compare } from './cross-entropy.ts';
import type { Layer } from './layers.ts';
import { Momentum } from './momentum.ts';
import { loadMultiplyAdd, ROWS } from './multiply.ts';
import type { Optimizer } from './optimizer.ts';
import { loadPixelPrograms } from './pixels.ts';
import { eachPiece, type PlacedLayer, type Placement, placementOf } from './placement.ts';
import { ComputedPooling } from './pooling-layer.ts';
import { loadRelu } from './relu.ts';
import { createMemory } from './wasm-engine.ts';
import { ComputedWeighted } from './weighted-layer.ts';

const FLOAT_BYTES = Float32Array.BYTES_PER_ELEMENT;

/** How a SimdTrainer learns. */
export interface SimdOptions extends MomentumOptions {
  readonly optimizer: 'sgd' | 'adam';
  /** Learning rate of the step that leads to this age. */
  readonly rate: (age: number) => number;
  /** Most rows in a step. */
  readonly batchSize: number;
}

/**
 * Trains fully connected layers, convolutions and pooling with the mean cross-entropy, with the vector instructions of WebAssembly. The
 * steps are those of TensorFlow.js, but a small model takes them much faster: in TensorFlow.js each of some dozen operations creates
 * tensors and records how to compute its gradient.
 */
export class SimdTrainer implements Trainer {
  readonly #options: SimdOptions;
  readonly #place: Placement;
  readonly #first: PlacedLayer;
  readonly #last: PlacedLayer;
  readonly #layers: readonly ComputedLayer[];
  readonly #numbers: Float32Array;
  readonly #block: number;
  /** Undefined: plain descent. */
  readonly #optimizer: Optimizer | undefined;

  private constructor(place: Placement, options: SimdOptions, space: Workspace, optimizer: Optimizer | undefined) {
    this.#options = options;
    this.#place = place;
    this.#first = place.layers[0] as PlacedLayer;
    this.#last = place.layers.at(-1) as PlacedLayer;
    this.#layers = place.layers.map((layer) =>
      layer.kind === 'pooling' ? new ComputedPooling(layer, space) : new ComputedWeighted(layer, space),
    );
    this.#numbers = space.numbers;
    this.#block = space.block;
    this.#optimizer = optimizer;
  }

  /** Undefined if the processor has no vector instructions for WebAssembly, or the model is too large for its memory. */
  static create(layers: readonly Layer[], options: SimdOptions): SimdTrainer | undefined {
    const isAdam = options.optimizer === 'adam';
    const hasMomentum = !isAdam && options.momentum > 0;
    const place = placementOf(layers, options.batchSize, isAdam ? 2 : Number(hasMomentum));
    const memory = createMemory(place.size * FLOAT_BYTES);
    if (memory === undefined) return undefined;
    const multiplyAdd = loadMultiplyAdd(memory, place.strip);
    if (multiplyAdd === undefined) return undefined;
    const numbers = new Float32Array(memory.buffer);
    numbers.fill(1, place.ones, place.ones + ROWS);
    const space = { ...place, numbers, multiplyAdd, pixels: loadPixelPrograms(memory), relu: loadRelu(memory) };
    if (isAdam) return new SimdTrainer(place, options, space, new Adam(memory, space));
    const momentum = hasMomentum ? new Momentum(memory, space, options) : undefined;
    return new SimdTrainer(place, options, space, momentum);
  }

  write(flat: Float32Array): void {
    eachPiece(this.#place.layers, (position, start, end) => this.#numbers.set(flat.subarray(start, end), position));
  }

  blend(flat: Float32Array, share: number): void {
    eachPiece(this.#place.layers, (position, start, end) => {
      mergeInto(this.#numbers.subarray(position, position + end - start), flat.subarray(start, end), share);
    });
  }

  follow(from: Float32Array, to: Float32Array, share: number, age: number): void {
    if (this.#optimizer instanceof Momentum) this.#optimizer.add(from, to, -share / this.#options.rate(age));
  }

  read(into: Float32Array): boolean {
    let isSound = true;
    eachPiece(this.#place.layers, (position, start, end) => {
      isSound &&= allFinite(this.#numbers.subarray(position, position + end - start));
    });
    if (!isSound) return false;
    eachPiece(this.#place.layers, (position, start, end) => {
      into.set(this.#numbers.subarray(position, position + end - start), start);
    });
    return true;
  }

  step(features: Float32Array, labels: Int32Array, age: number): number {
    const rows = labels.length;
    const rate = this.#options.rate(age);
    this.#compute(features, rows);
    // Plain descent adds gradients to the weights while it computes them, so they must have the size of the step from the start.
    const scale = this.#optimizer === undefined ? -rate / rows : 1 / rows;
    const loss = compare(this.#numbers, this.#last.given, labels, scale);
    this.#optimizer?.begin(rate);
    for (const layer of this.#layers.toReversed()) {
      layer.learn(rows, (weights, count, addGradients) => this.#move(weights, count, addGradients));
    }
    this.#optimizer?.end?.(rate);
    return loss / rows;
  }

  logits(features: Float32Array): Float32Array {
    const { height, width, channels } = this.#first.taken;
    const { at, pixel, channels: classes } = this.#last.given;
    const columns = height * width * channels;
    const rows = features.length / columns;
    const logits = new Float32Array(rows * classes);
    for (let start = 0; start < rows; start += this.#place.records) {
      const end = Math.min(start + this.#place.records, rows);
      this.#compute(features.subarray(start * columns, end * columns), end - start);
      for (let row = start, from = at; row < end; row++, from += pixel) {
        logits.set(this.#numbers.subarray(from, from + classes), row * classes);
      }
    }
    return logits;
  }

  dispose(): void {
    // The memory is freed with this object.
  }

  #compute(features: Float32Array, rows: number): void {
    this.#numbers.set(features, this.#first.taken.at);
    for (const layer of this.#layers) layer.compute(rows);
  }

  /** Moves `count` weights. @param addGradients adds their gradients to the numbers at a position */
  #move(weights: number, count: number, addGradients: (into: number) => void): void {
    if (this.#optimizer === undefined) {
      addGradients(weights);
      return;
    }
    this.#numbers.fill(0, this.#block, this.#block + count);
    addGradients(this.#block);
    this.#optimizer.move(weights, this.#block, count);
  }
}
