import type { Encoding } from '../../data/index.ts';
import type { NamedTensor } from '../types.ts';
import type { JsonObject } from './layer-json.ts';

interface EncodingLayer {
  readonly name: string;
  readonly className: string;
  readonly config: JsonObject;
  readonly inputs: readonly string[];
  readonly shape: readonly number[];
  /** With their names within the layer. */
  readonly weights: readonly NamedTensor[];
}

/**
 * An encoding as frozen layers that Keras, ONNX and TensorFlow.js all have. The lower edge is subtracted in a step of its own, since a
 * narrow bin would magnify the rounding of a product.
 * @param input the layer that gives the scaled features
 */
export function encodingLayers(
  encoding: Encoding | undefined,
  columns: number,
  input: string,
): readonly EncodingLayer[] {
  if (encoding === undefined) return [];
  const units = encoding.length;
  const shape = [units];
  type OfRamp = (ramp: Encoding[number]) => number;
  const vector = (name: string, value: OfRamp): NamedTensor => ({
    name,
    shape,
    data: Float32Array.from(encoding, value),
  });
  const affine = (name: string, gamma: OfRamp, beta: OfRamp) => ({
    name,
    className: 'BatchNormalization',
    // Variance and epsilon add up to 1.
    config: { axis: -1, epsilon: 0.5, trainable: false },
    weights: [
      vector('gamma', gamma),
      vector('beta', beta),
      vector('moving_mean', () => 0),
      vector('moving_variance', () => 0.5),
    ],
  });
  const selection = new Float32Array(columns * units);
  for (const [i, { feature }] of encoding.entries()) selection[feature * units + i] = 1;
  const layers = [
    {
      name: 'bin_distances',
      className: 'Dense',
      config: { units, activation: 'linear', trainable: false },
      weights: [{ name: 'kernel', shape: [columns, units], data: selection }, vector('bias', ({ low }) => -low)],
    },
    affine(
      'bin_shares',
      ({ low, high }) => 1 / (high - low),
      () => 0,
    ),
    { name: 'bin_clipping', className: 'ReLU', config: { max_value: 1 }, weights: [] },
    affine(
      'bin_scaling',
      ({ low, high, factor }) => (high - low) * factor,
      ({ low, offset, factor }) => (low - offset) * factor,
    ),
  ];
  return layers.map((layer, i) => ({ ...layer, shape, inputs: [layers[i - 1]?.name ?? input] }));
}
