import type { Tensor } from '@tensorflow/tfjs-core';
import { elementsOf } from '../../../../lib/codec/index.ts';
import type { GraphLayer, Shape } from '../../model/graph-layer.ts';
import { type WeightOption, weightOption } from '../../model/weight-options.ts';
import type { Backend } from './backend.ts';

type Core = Backend['core'];

/** Standard deviation of a standard normal distribution that is truncated at -2 and 2. */
const TRUNCATED_DEVIATION = 0.8796256610342398;

/** Creates the first values of the weights of a model. They depend only on the seed and the order of the calls. */
export class InitialWeights {
  readonly #core: Core;
  #seed: number;

  constructor(core: Core, seed: number) {
    this.#core = core;
    this.#seed = seed;
  }

  of({ config }: GraphLayer, weight: string, shape: Shape): Tensor {
    const core = this.#core;
    const initializer = weightOption(config, weight, 'initializer') as WeightOption;
    return core.tidy(() => {
      if (weight !== 'bias' || config.unit_forget_bias !== true) return this.#values(initializer, [...shape]);
      const units = config.units as number;
      return core.concat([
        this.#values(initializer, [units]),
        core.ones([units]),
        this.#values(initializer, [2 * units]),
      ]);
    });
  }

  #values({ class_name, config }: WeightOption, shape: number[]): Tensor {
    const core = this.#core;
    const { value, gain = 1, mean, stddev, minval, maxval } = config as Readonly<Record<string, number>>;
    // TensorFlow.js takes the seed 0 for none.
    const seed = () => (typeof config.seed === 'number' ? config.seed + 0.5 : this.#seed++);
    switch (class_name) {
      case 'Zeros':
        return core.zeros(shape);
      case 'Ones':
        return core.ones(shape);
      case 'Constant':
        return core.fill(shape, value ?? 0, 'float32');
      case 'Identity':
        if (shape.length !== 2) throw new Error('The initializer Identity needs a weight with two dimensions.');
        return core.mul(core.eye(shape[0] as number, shape[1]), gain);
      case 'Orthogonal':
        return core.mul(orthogonal(core, shape, seed()), gain);
      case 'RandomNormal':
        return core.randomNormal(shape, mean, stddev, 'float32', seed());
      case 'TruncatedNormal':
        return core.truncatedNormal(shape, mean, stddev, 'float32', seed());
      case 'RandomUniform':
        return core.randomUniform(shape, minval, maxval, 'float32', seed());
      default:
        return varianceScaling(core, config, shape, seed());
    }
  }
}

function varianceScaling(core: Core, config: WeightOption['config'], shape: number[], seed: number): Tensor {
  const window = elementsOf(shape.slice(0, -2));
  const fanOut = window * (shape.at(-1) ?? 1);
  const fanIn = shape.length < 2 ? fanOut : window * (shape.at(-2) ?? 1);
  const fan = { fan_in: fanIn, fan_out: fanOut }[String(config.mode)] ?? (fanIn + fanOut) / 2;
  const variance = (config.scale as number) / fan;
  const deviation = Math.sqrt(variance);
  switch (config.distribution) {
    case 'uniform':
      return core.randomUniform(shape, -Math.sqrt(3 * variance), Math.sqrt(3 * variance), 'float32', seed);
    case 'untruncated_normal':
      return core.randomNormal(shape, 0, deviation, 'float32', seed);
    case 'truncated_normal':
      return core.truncatedNormal(shape, 0, deviation / TRUNCATED_DEVIATION, 'float32', seed);
    default:
      return core.truncatedNormal(shape, 0, deviation, 'float32', seed);
  }
}

/** A random matrix with orthonormal rows or columns, by Gram-Schmidt. The QR decomposition of TensorFlow.js is far slower. */
function orthogonal(core: Core, shape: number[], seed: number): Tensor {
  const [rows, columns] = [elementsOf(shape.slice(0, -1)), shape.at(-1) ?? 1];
  const [count, length] = [Math.min(rows, columns), Math.max(rows, columns)];
  const values = Float32Array.from(core.randomNormal([count, length], 0, 1, 'float32', seed).dataSync());
  const vectors = Array.from({ length: count }, (_, i) => values.subarray(i * length, (i + 1) * length));
  for (const [nth, vector] of vectors.entries()) {
    for (const earlier of vectors.slice(0, nth)) addScaled(vector, earlier, -dot(vector, earlier));
    addScaled(vector, vector, 1 / Math.sqrt(dot(vector, vector)) - 1);
  }
  const matrix = core.tensor2d(values, [count, length]);
  return core.reshape(rows > columns ? core.transpose(matrix) : matrix, shape);
}

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += (a[i] as number) * (b[i] as number);
  return sum;
}

function addScaled(into: Float32Array, other: Float32Array, factor: number): void {
  for (let i = 0; i < into.length; i++) into[i] = (into[i] as number) + factor * (other[i] as number);
}
