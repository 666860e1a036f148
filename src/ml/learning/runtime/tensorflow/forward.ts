import type { Tensor4D, Variable } from '@tensorflow/tfjs-core';
import type { GraphLayer } from '../../model/graph-layer.ts';
import type { Forward } from './forward-pass.ts';
import { gru, lstm } from './recurrent.ts';

type Pair = [number, number];

/** The function of a layer that TensorFlow.js lacks, or computes differently from Keras 3; undefined for the others. */
export function forwardOf({ className, config, mask }: GraphLayer): Forward | undefined {
  const isPadded = config.padding === 'same' && config.data_format === 'channels_last';
  if (className.startsWith('AveragePooling') && isPadded) return paddedAverage;
  if (className === 'LayerNormalization' && (config.center === false || config.scale === false))
    return layerNormalization;
  return className === 'GlobalAveragePooling1D' && mask !== undefined ? maskedMean : FORWARD[className];
}

const maskedMean: Forward = (x, { core, mask = core.scalar(1) }) =>
  core.div(core.sum(core.mul(x, mask), 1), core.maximum(core.sum(mask, 1), 1));

/** The mean of each window without its padding. The gradient of TensorFlow.js counts the padding too. */
const paddedAverage: Forward = (x, { core, config }) => {
  const images = (x.rank === 3 ? core.expandDims(x, 2) : x) as Tensor4D;
  const [window, strides] = [config.pool_size, config.strides].map((sides) =>
    [...(sides as number[]), 1].slice(0, 2),
  ) as [Pair, Pair];
  const { top, bottom, left, right } = core.backend_util.computePool2DInfo(
    images.shape,
    window,
    strides,
    1,
    'same',
  ).padInfo;
  const pool = (values: Tensor4D) =>
    core.avgPool(
      core.pad(values, [
        [0, 0],
        [top, bottom],
        [left, right],
        [0, 0],
      ]),
      window,
      strides,
      'valid',
    );
  const means = core.div(pool(images), pool(core.ones([1, images.shape[1], images.shape[2], 1])));
  return x.rank === 3 ? core.squeeze(means, [2]) : means;
};

const dropout: Forward = (x, { core, config, isTraining, dropoutMask }) => {
  const sides = (config.noise_shape as (number | null)[] | null) ?? x.shape;
  const shape = sides.map((side, i) => side ?? x.shape[i] ?? 1);
  return isTraining && config.rate !== 0 ? core.mul(x, dropoutMask(shape, config.rate as number)) : x;
};

const relu: Forward = (x, { core, config }) => {
  const { negative_slope: slope = 0, threshold = 0 } = config as Readonly<Record<string, number>>;
  const above = threshold === 0 ? core.relu(x) : core.mul(x, core.step(core.sub(x, threshold)));
  const limited = typeof config.max_value === 'number' ? core.clipByValue(above, 0, config.max_value) : above;
  return slope === 0 ? limited : core.sub(limited, core.mul(core.relu(core.sub(threshold, x)), slope));
};

/** DepthwiseConv2D, and SeparableConv2D, which has a pointwise kernel too. */
const depthwise: Forward = (x, { core, config, weights, activate }) => {
  const { depthwise_kernel, pointwise_kernel, bias } = weights as Readonly<Record<string, Tensor4D>>;
  const [strides, padding] = [config.strides as Pair, config.padding as 'valid' | 'same'];
  const spread = core.depthwiseConv2d(x as Tensor4D, depthwise_kernel as Tensor4D, strides, padding);
  const mixed = pointwise_kernel === undefined ? spread : core.conv2d(spread, pointwise_kernel, 1, 'valid');
  return activate(bias === undefined ? mixed : core.add(mixed, bias));
};

/** A frozen layer uses its moving statistics in training too, and does not change them. */
const batchNormalization: Forward = (x, { core, config, weights, isTraining }) => {
  const { gamma, beta } = weights;
  const moving = { mean: weights.moving_mean as Variable, variance: weights.moving_variance as Variable };
  const axis = ((config.axis as number) + x.rank) % x.rank;
  const others = [...x.shape.keys()].filter((one) => one !== axis);
  const isUpdated = isTraining && config.trainable === true;
  const found = isUpdated ? core.moments(x, others) : moving;
  for (const key of isUpdated ? (['mean', 'variance'] as const) : []) {
    const change = core.mul(core.sub(moving[key], found[key]), 1 - (config.momentum as number));
    moving[key].assign(core.sub(moving[key], change));
  }
  const epsilon = config.epsilon as number;
  // TensorFlow.js cannot differentiate its fused kernel without beta or gamma.
  const canFuse = !isTraining || (gamma !== undefined && beta !== undefined);
  if (canFuse && axis === x.rank - 1 && x.rank <= 4)
    return core.batchNorm(x, found.mean, found.variance, beta, gamma, epsilon);
  // The kernel of the wasm backend normalizes the last axis only.
  const sides = x.shape.map((side, i) => (i === axis ? side : 1));
  const factor = core.mul(core.rsqrt(core.add(found.variance, epsilon)), gamma ?? 1);
  const shift = core.sub(beta ?? 0, core.mul(found.mean, factor));
  return core.add(core.mul(x, core.reshape(factor, sides)), core.reshape(shift, sides));
};

/** For layers without beta or gamma, which TensorFlow.js cannot differentiate. */
const layerNormalization: Forward = (x, { core, config, weights: { gamma, beta } }) => {
  const axes = [config.axis as number | number[]].flat().map((axis) => (axis + x.rank) % x.rank);
  const sides = x.shape.map((side, i) => (axes.includes(i) ? side : 1));
  const { mean, variance } = core.moments(x, axes, true);
  const normalized = core.mul(core.sub(x, mean), core.rsqrt(core.add(variance, config.epsilon as number)));
  const scaled = gamma === undefined ? normalized : core.mul(normalized, core.reshape(gamma, sides));
  return beta === undefined ? scaled : core.add(scaled, core.reshape(beta, sides));
};

const FORWARD: Readonly<Record<string, Forward>> = {
  BatchNormalization: batchNormalization,
  DepthwiseConv2D: depthwise,
  SeparableConv2D: depthwise,
  Dropout: dropout,
  ReLU: relu,
  LeakyReLU: relu,
  LSTM: lstm,
  GRU: gru,
};
