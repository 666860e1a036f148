import type { Tensor } from '@tensorflow/tfjs-core';
import { type Random, seeded } from '../../../../lib/base/index.ts';
import type { Backend } from './backend.ts';

/** All randomness in the steps of one model. */
export class DropoutMasks {
  readonly #core: Backend['core'];
  #random: Random | undefined;

  constructor({ core }: Backend) {
    this.#core = core;
  }

  /** From now on the masks of all layers follow from this seed, also of layers that have their own. */
  reseed(seed: number): void {
    this.#random = seeded(seed);
  }

  /** Random factors of 0 and 1 / (1 - rate). @param seed of the layer, for this mask */
  next(shape: number[], rate: number, seed: number | undefined): Tensor {
    const [core, random] = [this.#core, this.#random];
    if (random === undefined) {
      const draws = core.randomUniform(shape, 0, 1, 'float32', seed);
      return core.div(core.floor(core.add(draws, 1 - rate)), 1 - rate);
    }
    const factors = new Float32Array(core.util.sizeFromShape(shape));
    for (let i = 0; i < factors.length; i++) factors[i] = random() < rate ? 0 : 1 / (1 - rate);
    return core.tensor(factors, shape);
  }
}
