/** Rewrites the few layers of a graph that Keras 3 does not take as they are. */

import { elementsOf } from '../../../lib/codec/index.ts';
import { ModelError } from '../../data/index.ts';
import type { WeightedLayer } from './complete-graph.ts';

/** The hard sigmoid of Keras 2 at x is that of Keras 3 at 1.2 x. */
const OLD_HARD_SIGMOID = 'keras2_hard_sigmoid';
const SLOPE_RATIO = 1.2;

/** Layers that compute the same in Keras 3. The last one has the name of the given one. @throws ModelError */
export function forKeras(layer: WeightedLayer): readonly WeightedLayer[] {
  const { name, className, config, shape } = layer;
  if (className === 'LSTM' || className === 'GRU') return withEndOfMask(withNewHardSigmoid(layer));
  if (className === 'LayerNormalization') {
    // Keras sorts the axes.
    const axes = [config.axis as number | number[]].flat().map((axis) => (axis < 0 ? shape.length + axis : axis - 1));
    const sides = shape.filter((_, i) => axes.includes(i));
    return [{ ...layer, weights: layer.weights.map((weight) => ({ ...weight, shape: sides })) }];
  }
  if (config.activation !== OLD_HARD_SIGMOID) return [layer];
  const [linear, steeper] = [`${name}_linear`, `${name}_steeper`];
  const plain = { shape, weights: [] };
  return [
    { ...layer, name: linear, config: { ...config, activation: 'linear' } },
    { ...plain, name: steeper, className: 'Rescaling', config: { scale: SLOPE_RATIO, offset: 0 }, inputs: [linear] },
    { ...plain, name, className: 'Activation', config: { activation: 'hard_sigmoid' }, inputs: [steeper] },
  ];
}

/** Recurrent layers do not pass a mask on. In earlier releases of Keras 3 they do, but a change of shape drops it there too. */
function withEndOfMask(layer: WeightedLayer): readonly WeightedLayer[] {
  const { name, config, shape, mask } = layer;
  if (mask === undefined || config.return_sequences !== true) return [layer];
  const [masked, flat] = [`${name}_masked`, `${name}_flat`];
  return [
    { ...layer, name: masked },
    { name: flat, className: 'Flatten', config: {}, inputs: [masked], shape: [elementsOf(shape)], weights: [] },
    { name, className: 'Reshape', config: { target_shape: [...shape] }, inputs: [flat], shape, weights: [] },
  ];
}

/** Multiplies the weights of the gates that use the old function. In both layers, the third gate is the candidate. */
function withNewHardSigmoid(layer: WeightedLayer): WeightedLayer {
  const { name, className, config } = layer;
  const isOld = (argument: string): boolean => config[argument] === OLD_HARD_SIGMOID;
  if (!isOld('activation') && !isOld('recurrent_activation')) return layer;
  if (className === 'LSTM' && isOld('activation')) {
    throw new ModelError(
      `Keras 3 cannot load this model: it lacks the hard_sigmoid of Keras 2, which is the activation of layer ${name}. Use --format onnx.`,
    );
  }
  const gateAt = (i: number): number => Math.floor(i / (config.units as number)) % (className === 'LSTM' ? 4 : 3);
  const scaled = (value: number, i: number): number =>
    isOld(gateAt(i) === 2 ? 'activation' : 'recurrent_activation') ? value * SLOPE_RATIO : value;
  return {
    ...layer,
    config: Object.fromEntries(
      Object.entries(config).map(([key, value]) => [key, isOld(key) ? 'hard_sigmoid' : value]),
    ),
    weights: layer.weights.map((weight) => ({ ...weight, data: weight.data.map(scaled) })),
  };
}
