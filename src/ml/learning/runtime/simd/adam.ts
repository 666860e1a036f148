import { type Elementary, mathOf } from '../../../../lib/base/index.ts';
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
import { decodeState, encodeState } from '../optimizer-state.ts';
import { FLUSH_THRESHOLD, type Optimizer, type OptimizerMemory } from './optimizer.ts';
import { countWeights, type Placement, piecesOf, scatter } from './placement.ts';

/** Constants of Adam (Kingma and Ba 2015), as in TensorFlow.js. */
const BETA_1 = 0.9;
const BETA_2 = 0.999;
const EPSILON = 1e-7;

const update = (madd: Madd): Elementwise => ({
  arrays: 4,
  scalars: 8,
  variables: 3,
  body: (
    [weight = [], mean = [], square = [], gradients = []],
    [
      beta1 = [],
      rest1 = [],
      beta2 = [],
      rest2 = [],
      minusStepSize = [],
      correction2 = [],
      epsilon = [],
      threshold = [],
    ],
    [gradient = 0, first = 0, second = 0],
  ) => [
    ...local.set(gradient, v128.load(gradients, 0)),
    ...local.set(first, madd(v128.load(mean, 0), beta1, f32x4.mul(local.get(gradient), rest1))),
    ...local.set(
      second,
      madd(v128.load(square, 0), beta2, f32x4.mul(f32x4.mul(local.get(gradient), local.get(gradient)), rest2)),
    ),
    ...v128.store(mean, 0, flushToZero(first, threshold)),
    ...v128.store(square, 0, flushToZero(second, threshold)),
    ...local.set(
      first,
      f32x4.div(
        f32x4.mul(local.get(first), minusStepSize),
        f32x4.add(f32x4.sqrt(f32x4.mul(local.get(second), correction2)), epsilon),
      ),
    ),
    ...v128.store(weight, 0, f32x4.add(v128.load(weight, 0), local.get(first))),
  ],
});

type Space = OptimizerMemory & Pick<Placement, 'layers'>;

/** Adam, with moving averages of the gradients and of their squares. The steps are the same as in TensorFlow.js. */
export class Adam implements Optimizer {
  readonly #space: Space;
  readonly #math: Elementary;
  readonly #update: ElementwiseKernel;
  #steps = 0;

  constructor(memory: WasmMemory, space: Space, isExact: boolean) {
    this.#math = mathOf(isExact);
    this.#space = space;
    this.#update = loadElementwise(memory, update(maddOf(isExact)));
  }

  begin(rate: number): void {
    this.#steps++;
    // Bias correction, since both moments start at 0.
    const stepSize = rate / (1 - this.#math.pow(BETA_1, this.#steps));
    const correction2 = 1 / (1 - this.#math.pow(BETA_2, this.#steps));
    const { heap, scalars } = this.#space;
    heap.set([BETA_1, 1 - BETA_1, BETA_2, 1 - BETA_2, -stepSize, correction2, EPSILON, FLUSH_THRESHOLD], scalars);
  }

  update(weights: number, gradients: number, count: number): void {
    const { state, weights: all, scalars } = this.#space;
    this.#update([weights, state + weights, state + all + weights, gradients], count, scalars);
  }

  state(into?: Uint8Array): Uint8Array {
    const { heap, layers, state, weights } = this.#space;
    const arrays = [state, state + weights].flatMap((at) => piecesOf(layers, heap.subarray(at)));
    return encodeState({ counters: [this.#steps], arrays }, into);
  }

  restore(bytes: Uint8Array): boolean {
    const { heap, layers, state, weights } = this.#space;
    const decoded = decodeState(bytes, { counters: 1, arrays: 2, weights: countWeights(layers) });
    if (decoded === undefined) return false;
    const [steps] = decoded.counters as [number];
    const [means, squares] = decoded.arrays as [Float32Array, Float32Array];
    if (!Number.isSafeInteger(steps) || steps < 0 || squares.some((value) => value < 0)) return false;
    this.#steps = steps;
    scatter(layers, means, heap.subarray(state));
    scatter(layers, squares, heap.subarray(state + weights));
    return true;
  }
}
