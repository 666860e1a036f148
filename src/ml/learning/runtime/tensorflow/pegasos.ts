import type { Tensor, Variable } from '@tensorflow/tfjs-core';
import type { Architecture } from '../../../../api/index.ts';
import type { Backend } from './backend.ts';

const DEFAULT_LAMBDA = '0.0001';
/** A restored model begins at the t with this step size. At t = 1, the first step would erase its weights. */
const RESTORED_STEP_SIZE = 0.1;

/**
 * Pegasos, primal sub-gradient descent for a linear support vector machine (Shalev-Shwartz, Singer, Srebro 2007). For gossip learning,
 * t is the model's age. With step size 1 / (lambda t) and objective lambda/2 |w|^2 + hinge loss, a step is
 * w <- (1 - 1/t) w + 1/(lambda t) mean(y x) over the records within the margin. Then |w| is limited to 1/sqrt(lambda).
 * The model has a weight vector for each class, w/2 and -w/2, so that it has one output for each class like all models.
 */
export class Pegasos {
  readonly #core: Backend['core'];
  readonly #lambda: number;
  readonly #earlierSteps: number;

  constructor({ core }: Backend, { lambda = DEFAULT_LAMBDA, from }: Architecture) {
    this.#core = core;
    this.#lambda = Number(lambda);
    this.#earlierSteps = from === undefined ? 0 : Math.ceil(1 / (this.#lambda * RESTORED_STEP_SIZE));
  }

  step(weights: readonly Variable[], gradients: Readonly<Record<string, Tensor>>, age: number): void {
    const core = this.#core;
    const t = this.#earlierSteps + age;
    const longest = 1 / Math.sqrt(2 * this.#lambda);
    for (const weight of weights) {
      const gradient = gradients[weight.name];
      if (gradient === undefined) continue;
      const moved = core.sub(core.mul(weight, 1 - 1 / t), core.mul(gradient, 1 / (2 * this.#lambda * t)));
      const length = core.maximum(core.norm(moved), longest);
      weight.assign(core.mul(moved, core.div(longest, length)) as typeof weight);
    }
  }
}
