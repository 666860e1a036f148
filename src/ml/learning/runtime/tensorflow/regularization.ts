import type { GradSaveFunc, NamedTensorMap, Tensor, Variable } from '@tensorflow/tfjs-core';
import type { Graph } from '../../model/graph-layer.ts';
import { type WeightOption, weightOption } from '../../model/weight-options.ts';
import type { Backend } from './backend.ts';

type Core = Backend['core'];

/** Keeps a norm of zero from being a divisor, as in Keras. */
const EPSILON = 1e-7;

/** A trainable weight, and what limits it. */
interface Limited {
  readonly variable: Variable;
  readonly regularizer: WeightOption | undefined;
  readonly constraint: WeightOption | undefined;
  readonly isDecayed: boolean;
}

/**
 * Regularizers, weight decay and constraints, in the order of Keras. Penalties change the gradient, but not the reported loss, which
 * stays comparable with the loss on other rows. All methods are to be called within `tidy`.
 */
export class Regularization {
  readonly #core: Core;
  readonly #weights: readonly Limited[];

  /** @param variables by the name of their tensor */
  constructor(core: Core, { layers }: Graph, variables: ReadonlyMap<string, Variable>) {
    this.#core = core;
    this.#weights = layers
      .filter(({ config }) => config.trainable === true)
      .flatMap(({ name: layer, config, weights }) =>
        weights.map(({ name }) => ({
          variable: variables.get(`${layer}/${name}`) as Variable,
          regularizer: weightOption(config, name, 'regularizer'),
          constraint: weightOption(config, name, 'constraint'),
          isDecayed: name.endsWith('kernel') || name === 'embeddings',
        })),
      );
  }

  /** Adds the gradients of the penalties on weights. */
  penalize(gradients: NamedTensorMap): void {
    for (const { variable, regularizer } of this.#weights) {
      const gradient = gradients[variable.name];
      if (regularizer === undefined || gradient === undefined) continue;
      gradients[variable.name] = withPenalty(this.#core, gradient, variable, regularizer, 1);
    }
  }

  /** Multiplies kernels and embeddings by a factor. */
  decay(factor: number): void {
    if (factor === 1) return;
    for (const { variable, isDecayed } of this.#weights) {
      if (isDecayed) variable.assign(this.#core.mul(variable, factor));
    }
  }

  constrain(): void {
    for (const { variable, constraint } of this.#weights) {
      if (constraint !== undefined) variable.assign(constrained(this.#core, variable, constraint));
    }
  }
}

/** Returns `output`, and adds to its gradient that of an activity regularizer, whose penalty is a mean over the batch. */
export function withActivityPenalty(core: Core, output: Tensor, regularizer: WeightOption): Tensor {
  return core.customGrad((...inputs) => {
    const [x, save] = inputs as [Tensor, GradSaveFunc];
    save([x]);
    const share = 1 / (x.shape[0] ?? 1);
    return {
      value: core.clone(x),
      gradFunc: (dy, [saved]) => withPenalty(core, dy, saved as Tensor, regularizer, share),
    };
  })(output);
}

/** Adds `share` times the gradient of l1 * sum(|x|) + l2 * sum(x^2). */
function withPenalty(core: Core, gradient: Tensor, x: Tensor, { config }: WeightOption, share: number): Tensor {
  const { l1 = 0, l2 = 0 } = config as Readonly<Record<string, number>>;
  const sum = l2 === 0 ? gradient : core.add(gradient, core.mul(x, 2 * l2 * share));
  return l1 === 0 ? sum : core.add(sum, core.mul(core.sign(x), l1 * share));
}

function constrained(core: Core, weight: Tensor, { class_name, config }: WeightOption): Tensor {
  if (class_name === 'NonNeg') return core.relu(weight);
  const { min_value = 0, max_value = 1, rate = 1 } = config as Readonly<Record<string, number>>;
  const norms = core.sqrt(core.sum(core.square(weight), config.axis as number | number[], true));
  const clipped = core.minimum(core.maximum(norms, class_name === 'UnitNorm' ? 1 : min_value), max_value);
  const wanted = core.add(core.mul(clipped, rate), core.mul(norms, 1 - rate));
  return core.mul(weight, core.div(wanted, core.add(norms, EPSILON)));
}
