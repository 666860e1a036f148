import type { MomentumOptions } from '../momentum.ts';
import { type Elementwise, type ElementwiseProgram, loadElementwise } from './elementwise.ts';
import { LEAST, type Optimizer, type OptimizerSpace } from './optimizer.ts';
import { eachPiece, type Placement } from './placement.ts';
import { loadSumOfSquares, type SumOfSquares } from './sum-of-squares.ts';
import { f32x4, flushToZero, local, v128 } from './wasm-code.ts';
import type { WasmMemory } from './wasm-engine.ts';

const ADD_GRADIENTS: Elementwise = {
  arrays: 2,
  factors: 2,
  variables: 1,
  body: ([velocity = [], gradient = []], [momentum = [], least = []], [speed = 0]) => [
    ...local.set(speed, f32x4.relaxed_madd(v128.load(velocity, 0), momentum, v128.load(gradient, 0))),
    ...v128.store(velocity, 0, flushToZero(speed, least)),
  ],
};

const MOVE: Elementwise = {
  arrays: 2,
  factors: 2,
  variables: 1,
  body: ([weight = [], velocity = []], [kept = [], minusRate = []], [speed = 0]) => [
    ...local.set(speed, f32x4.mul(v128.load(velocity, 0), kept)),
    ...v128.store(velocity, 0, local.get(speed)),
    ...v128.store(weight, 0, f32x4.relaxed_madd(local.get(speed), minusRate, v128.load(weight, 0))),
  ],
};

type Space = OptimizerSpace & Pick<Placement, 'layers'>;

/** Gradient descent with momentum; see MomentumTerms. */
export class Momentum implements Optimizer {
  readonly #space: Space;
  readonly #options: MomentumOptions;
  readonly #addGradients: ElementwiseProgram;
  readonly #sumOfSquares: SumOfSquares;
  readonly #move: ElementwiseProgram;

  constructor(memory: WasmMemory, space: Space, options: MomentumOptions) {
    this.#space = space;
    this.#options = options;
    this.#addGradients = loadElementwise(memory, ADD_GRADIENTS);
    this.#sumOfSquares = loadSumOfSquares(memory, space.factors);
    this.#move = loadElementwise(memory, MOVE);
  }

  begin(): void {
    this.#space.numbers.set([this.#options.momentum, LEAST], this.#space.factors);
  }

  move(weights: number, gradients: number, count: number): void {
    const { kept, factors } = this.#space;
    this.#addGradients([kept + weights, gradients], count, factors);
  }

  end(rate: number): void {
    const { numbers, layers, weights, kept, factors } = this.#space;
    let squares = 0;
    eachPiece(layers, (position, start, end) => {
      squares += this.#sumOfSquares(kept + position, end - start);
    });
    numbers.set([Math.min(1, this.#options.maxVelocity / Math.sqrt(squares)), -rate], factors);
    this.#move([0, kept], weights, factors);
  }

  /** Adds `factor * (to - from)` to the velocity. */
  add(from: Float32Array, to: Float32Array, factor: number): void {
    const { numbers, layers, kept } = this.#space;
    eachPiece(layers, (position, start, end) => {
      for (let i = start, at = kept + position; i < end; i++, at++) {
        numbers[at] = (numbers[at] as number) + factor * ((to[i] as number) - (from[i] as number));
      }
    });
  }
}
