import type { NamedTensorMap, Variable } from '@tensorflow/tfjs-core';
import type { MomentumOptions } from '../momentum.ts';
import { decodeState, encodeState, type Restorable } from '../optimizer-state.ts';
import type { Backend } from './backend.ts';
import { OptimizerSlots } from './optimizer-slots.ts';

/** Gradient descent with momentum; see MomentumOptions. The optimizer of TensorFlow.js can neither limit its velocity nor add to it. */
export class TensorFlowMomentum implements Restorable {
  readonly #core: Backend['core'];
  readonly #options: MomentumOptions;
  readonly #weights: readonly Variable[];
  readonly #velocities: OptimizerSlots;

  constructor(backend: Backend, weights: readonly Variable[], options: MomentumOptions) {
    this.#core = backend.core;
    this.#weights = weights;
    this.#velocities = new OptimizerSlots(backend, weights);
    this.#options = options;
  }

  /** To be called within `tidy`. The norm stays a tensor, so that a GPU is not waited for. */
  step(gradients: NamedTensorMap, rate: number): void {
    const core = this.#core;
    const { momentum, maxVelocity } = this.#options;
    let squares = core.scalar(0);
    for (const weight of this.#weights) {
      const gradient = gradients[weight.name];
      if (gradient === undefined) continue;
      squares = core.tidy(() => {
        const velocity = this.#velocities.of(weight);
        velocity.assign(core.add(core.mul(velocity, momentum), gradient));
        return core.add(squares, core.sum(core.square(velocity)));
      });
    }
    const kept = core.div(maxVelocity, core.maximum(core.sqrt(squares), maxVelocity));
    for (const weight of this.#weights) {
      const velocity = this.#velocities.find(weight);
      if (velocity === undefined) continue;
      core.tidy(() => {
        velocity.assign(core.mul(velocity, kept));
        weight.assign(core.sub(weight, core.mul(velocity, rate)));
      });
    }
  }

  /** Adds to the velocity of a weight. One that is not trained has none. */
  add(weight: Variable, values: Float32Array): void {
    const core = this.#core;
    const velocity = this.#velocities.find(weight);
    core.tidy(() => velocity?.assign(core.add(velocity, core.tensor(values, weight.shape))));
  }

  state(into?: Uint8Array): Uint8Array {
    return encodeState({ counters: [], arrays: [this.#velocities.read()] }, into);
  }

  restore(state: Uint8Array): boolean {
    const [velocity] = decodeState(state, { counters: 0, arrays: 1, weights: this.#velocities.size })?.arrays ?? [];
    if (velocity !== undefined) this.#velocities.write(velocity);
    return velocity !== undefined;
  }

  dispose(): void {
    this.#velocities.dispose();
  }
}
