import type { NamedTensorMap, Variable } from '@tensorflow/tfjs-core';
import type { MomentumOptions } from '../momentum.ts';
import type { Backend } from './backend.ts';

/** Gradient descent with momentum; see MomentumOptions. The optimizer of TensorFlow.js can neither limit its velocity nor add to it. */
export class TensorFlowMomentum {
  readonly #core: Backend['core'];
  readonly #options: MomentumOptions;
  /** By weight, from its first step on. */
  readonly #velocities = new Map<Variable, Variable>();

  constructor({ core }: Backend, options: MomentumOptions) {
    this.#core = core;
    this.#options = options;
  }

  /** To be called within `tidy`. The norm stays a tensor, so that a GPU is not waited for. */
  step(weights: readonly Variable[], gradients: NamedTensorMap, rate: number): void {
    const core = this.#core;
    const { momentum, maxVelocity } = this.#options;
    let squares = core.scalar(0);
    for (const weight of weights) {
      const gradient = gradients[weight.name];
      if (gradient === undefined) continue;
      squares = core.tidy(() => {
        const velocity = this.#velocities.get(weight) ?? core.variable(core.zerosLike(weight), false);
        this.#velocities.set(weight, velocity);
        velocity.assign(core.add(core.mul(velocity, momentum), gradient));
        return core.add(squares, core.sum(core.square(velocity)));
      });
    }
    const kept = core.div(maxVelocity, core.maximum(core.sqrt(squares), maxVelocity));
    for (const [weight, velocity] of this.#velocities) {
      core.tidy(() => {
        velocity.assign(core.mul(velocity, kept));
        weight.assign(core.sub(weight, core.mul(velocity, rate)));
      });
    }
  }

  /** Adds to the velocity of a weight. One that is not trained has none. */
  add(weight: Variable, values: Float32Array): void {
    const core = this.#core;
    const velocity = this.#velocities.get(weight);
    core.tidy(() => velocity?.assign(core.add(velocity, core.tensor(values, weight.shape))));
  }

  dispose(): void {
    for (const velocity of this.#velocities.values()) velocity.dispose();
  }
}
