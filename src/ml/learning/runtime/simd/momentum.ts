import type { WasmMemory } from '../../../simd/index.ts';
import {
  type Elementwise,
  type ElementwiseKernel,
  f32x4,
  flushToZero,
  loadElementwise,
  local,
  type Madd,
  maddOf,
  v128,
} from '../../../simd/index.ts';
import type { MomentumOptions } from '../momentum.ts';
import { decodeState, encodeState } from '../optimizer-state.ts';
import { FLUSH_THRESHOLD, type Optimizer, type OptimizerMemory } from './optimizer.ts';
import { countWeights, eachRange, type Placement, piecesOf, scatter } from './placement.ts';
import { loadSumOfSquares, type SumOfSquares } from './sum-of-squares.ts';

const addGradients = (madd: Madd): Elementwise => ({
  arrays: 2,
  scalars: 2,
  variables: 1,
  body: ([velocity = [], gradient = []], [momentum = [], threshold = []], [speed = 0]) => [
    ...local.set(speed, madd(v128.load(velocity, 0), momentum, v128.load(gradient, 0))),
    ...v128.store(velocity, 0, flushToZero(speed, threshold)),
  ],
});

const update = (madd: Madd): Elementwise => ({
  arrays: 2,
  scalars: 2,
  variables: 1,
  body: ([weight = [], velocity = []], [clip = [], minusRate = []], [speed = 0]) => [
    ...local.set(speed, f32x4.mul(v128.load(velocity, 0), clip)),
    ...v128.store(velocity, 0, local.get(speed)),
    ...v128.store(weight, 0, madd(local.get(speed), minusRate, v128.load(weight, 0))),
  ],
});

type Space = OptimizerMemory & Pick<Placement, 'layers'>;

/** SGD with momentum and a clipped velocity. */
export class Momentum implements Optimizer {
  readonly #space: Space;
  readonly #options: MomentumOptions;
  readonly #addGradients: ElementwiseKernel;
  readonly #sumOfSquares: SumOfSquares;
  readonly #update: ElementwiseKernel;

  constructor(memory: WasmMemory, space: Space, options: MomentumOptions, isExact: boolean) {
    const madd = maddOf(isExact);
    this.#space = space;
    this.#options = options;
    this.#addGradients = loadElementwise(memory, addGradients(madd));
    this.#sumOfSquares = loadSumOfSquares(memory, space.scalars, madd);
    this.#update = loadElementwise(memory, update(madd));
  }

  begin(): void {
    this.#space.heap.set([this.#options.momentum, FLUSH_THRESHOLD], this.#space.scalars);
  }

  update(weights: number, gradients: number, count: number): void {
    const { state, scalars } = this.#space;
    this.#addGradients([state + weights, gradients], count, scalars);
  }

  end(rate: number): void {
    const { heap, layers, weights, state, scalars } = this.#space;
    let squares = 0;
    eachRange(layers, (position, start, end) => {
      squares += this.#sumOfSquares(state + position, end - start);
    });
    heap.set([Math.min(1, this.#options.maxVelocity / Math.sqrt(squares)), -rate], scalars);
    this.#update([0, state], weights, scalars);
  }

  state(into?: Uint8Array): Uint8Array {
    const { heap, layers, state } = this.#space;
    return encodeState({ counters: [], arrays: piecesOf(layers, heap.subarray(state)) }, into);
  }

  restore(bytes: Uint8Array): boolean {
    const { heap, layers, state } = this.#space;
    const [velocity] = decodeState(bytes, { counters: 0, arrays: 1, weights: countWeights(layers) })?.arrays ?? [];
    if (velocity !== undefined) scatter(layers, velocity, heap.subarray(state));
    return velocity !== undefined;
  }

  /** Adds `factor * (to - from)` to the velocity. */
  add(from: Float32Array, to: Float32Array, factor: number): void {
    const { heap, layers, state } = this.#space;
    eachRange(layers, (position, start, end) => {
      for (let i = start, at = state + position; i < end; i++, at++) {
        heap[at] = (heap[at] as number) + factor * ((to[i] as number) - (from[i] as number));
      }
    });
  }
}
