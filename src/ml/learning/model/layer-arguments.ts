import type { LAYERS } from '../../../api/index.ts';
import {
  type Argument,
  type Arguments,
  activation,
  anyNumber,
  choice,
  count,
  decimal,
  dtype,
  flag,
  INERT,
  listOf,
  notNegative,
  oneOrList,
  only,
  rate,
  sizes,
  whole,
} from './arguments.ts';
import { cannotBuild, type Objections } from './graph-layer.ts';
import { type Json, type JsonObject, shown } from './layer-json.ts';
import type { SourceLayer } from './topology.ts';
import { CONSTRAINT, initializer, REGULARIZER } from './weight-options.ts';

/** The orthogonal initializer takes time in proportion to the cube of the units. */
const MAX_RECURRENT_UNITS = 1024;

/** Arguments of all layers. Shapes are read in input-shape.ts. */
const COMMON: Arguments = {
  name: INERT,
  trainable: flag(true),
  dtype: dtype('float32'),
  activity_regularizer: REGULARIZER,
  input_shape: INERT,
  batch_input_shape: INERT,
  batch_size: INERT,
};

const weight = (name: string, first: string): Arguments => ({
  [`${name}_initializer`]: initializer(first),
  [`${name}_regularizer`]: REGULARIZER,
  [`${name}_constraint`]: CONSTRAINT,
});
// The default of TensorFlow.js, so that all releases start a Model with the same weights. Keras always names the initializer.
const kernel = (name = 'kernel'): Arguments => weight(name, 'glorot_normal');
const BIAS: Arguments = { use_bias: flag(true), ...weight('bias', 'zeros') };
const UNQUANTIZED: Arguments = { quantization_config: only(null), lora_rank: only(null), lora_alpha: only(null) };

const FORMAT: Argument = {
  ...choice('channels_last'),
  earlier: (value) => choice('channels_first').read(value, false),
};
const FORMAT_1D: Argument = { ...FORMAT, earlier: 'ignored' };
const PADDING = choice('valid', 'same');

const convolution = (rank: number): Arguments => ({
  kernel_size: sizes(rank),
  strides: sizes(rank, 1),
  padding: PADDING,
  data_format: rank === 1 ? FORMAT_1D : FORMAT,
  // TensorFlow.js has no gradient for dilated convolutions, so release 0.2.0 could run them only in frozen layers.
  dilation_rate: {
    ...sizes(rank, 1),
    read: (value) => ([value].flat().every((one) => one === 1) ? new Array(rank).fill(1) : undefined),
    expected: '1, since dilated convolutions are not supported',
    earlier: (value) => sizes(rank).read(value, false),
  },
  groups: only(1),
  activation: activation(),
  ...BIAS,
});
const DEPTHWISE: Arguments = {
  ...convolution(2),
  depth_multiplier: count(1),
  ...kernel('depthwise'),
  // Keras 2 writes it, but does not use it.
  kernel_initializer: INERT,
};

const pooling = (rank: number): Arguments => ({
  pool_size: sizes(rank, 2),
  strides: sizes(rank, null),
  padding: { ...PADDING, earlier: 'ignored' },
  data_format: rank === 1 ? FORMAT_1D : FORMAT,
});
const globalPooling = (rank: number): Arguments => ({
  data_format: rank === 1 ? FORMAT_1D : FORMAT,
  keepdims: only(false),
});

const DROPOUT: Arguments = { rate: { ...rate(), earlier: 'ignored' }, seed: { ...whole(null), earlier: 'ignored' } };
const NORMALIZATION: Arguments = {
  epsilon: notNegative(0.001),
  center: flag(true),
  scale: flag(true),
  ...weight('beta', 'zeros'),
  ...weight('gamma', 'ones'),
};

const RECURRENT: Arguments = {
  units: decimal(
    `a whole number from 1 to ${MAX_RECURRENT_UNITS}`,
    (units) => Number.isInteger(units) && units > 0 && units <= MAX_RECURRENT_UNITS,
  ),
  activation: activation('tanh'),
  recurrent_activation: activation('sigmoid'),
  ...weight('kernel', 'glorot_uniform'),
  ...weight('recurrent', 'orthogonal'),
  ...BIAS,
  dropout: rate(0),
  recurrent_dropout: rate(0),
  seed: whole(null),
  return_sequences: flag(false),
  go_backwards: flag(false),
  return_state: only(false),
  stateful: only(false),
  time_major: only(false),
  zero_output_for_mask: only(false),
  unroll: INERT,
  implementation: INERT,
  use_cudnn: INERT,
};

/** Reads 1, [1, 2] and [[1, 1], [2, 2]]. */
function borders(value: Json): Json | undefined {
  const pair = (one: Json): Json[] => (Array.isArray(one) ? one : [one, one]);
  const sides = pair(value).map(pair);
  const isValid = (side: Json[]) =>
    side.length === 2 && side.every((one) => Number.isSafeInteger(one) && Number(one) >= 0);
  return sides.length === 2 && sides.every(isValid) ? sides : undefined;
}

const side = decimal('', (one) => Number.isSafeInteger(one) && (one > 0 || one === -1));
const noiseSide: Argument = { read: (one) => (one === null ? null : count().read(one, false)), expected: '' };

/** Every argument that a layer may have, besides the common ones. */
const ARGUMENTS: Readonly<Record<(typeof LAYERS)[number], Arguments>> = {
  InputLayer: {
    batch_shape: INERT,
    shape: INERT,
    // Token ids and pixels are held as float32, which is exact for them.
    dtype: dtype('float32', 'float64', 'int32', 'int64', 'uint8'),
    activity_regularizer: only(null),
    sparse: only(false),
    ragged: only(false),
    optional: only(false),
  },
  Dense: { units: count(), activation: activation(), ...kernel(), ...BIAS, ...UNQUANTIZED, input_dim: INERT },
  Activation: { activation: activation() },
  ReLU: { max_value: notNegative(null), negative_slope: notNegative(0), threshold: notNegative(0) },
  // Keras 2 and TensorFlow.js call the slope `alpha`.
  LeakyReLU: { negative_slope: notNegative(null), alpha: notNegative(0.3) },
  Softmax: { axis: only(-1) },
  Dropout: { ...DROPOUT, noise_shape: { ...listOf(noiseSide, 'a list of sizes and nulls'), fallback: null } },
  SpatialDropout1D: { ...DROPOUT, noise_shape: only(null) },
  SpatialDropout2D: { ...DROPOUT, noise_shape: only(null), data_format: only('channels_last') },
  Flatten: {
    data_format: { ...FORMAT, earlier: (value) => choice('channels_first').read(value, false) ?? 'channels_last' },
  },
  Reshape: { target_shape: listOf(side, 'a list of whole numbers above zero, of which one may be -1') },
  Rescaling: { scale: oneOrList(anyNumber()), offset: { ...oneOrList(anyNumber(0)), earlier: 'ignored' } },
  Embedding: {
    input_dim: count(),
    output_dim: count(),
    ...weight('embeddings', 'random_uniform'),
    mask_zero: flag(false),
    input_length: INERT,
    ...UNQUANTIZED,
  },
  Conv1D: { filters: count(), ...kernel(), ...convolution(1) },
  Conv2D: { filters: count(), ...kernel(), ...convolution(2) },
  DepthwiseConv2D: DEPTHWISE,
  SeparableConv2D: { filters: count(), ...DEPTHWISE, ...kernel('pointwise') },
  MaxPooling1D: pooling(1),
  MaxPooling2D: pooling(2),
  AveragePooling1D: pooling(1),
  AveragePooling2D: pooling(2),
  GlobalAveragePooling1D: globalPooling(1),
  GlobalAveragePooling2D: globalPooling(2),
  GlobalMaxPooling1D: globalPooling(1),
  GlobalMaxPooling2D: globalPooling(2),
  ZeroPadding2D: {
    padding: { fallback: borders(1) ?? null, read: borders, expected: 'one, two or four whole numbers of at least 0' },
    data_format: FORMAT,
  },
  BatchNormalization: {
    // Keras 2 writes a list.
    axis: { ...whole(-1), read: (value) => whole(-1).read(Array.isArray(value) ? value.join() : value, false) },
    momentum: anyNumber(0.99),
    ...NORMALIZATION,
    moving_mean_initializer: initializer('zeros'),
    moving_variance_initializer: initializer('ones'),
    synchronized: only(false),
    renorm: only(false),
    renorm_clipping: only(null),
    renorm_momentum: only(0.99),
  },
  LayerNormalization: { axis: oneOrList(whole(-1)), ...NORMALIZATION, rms_scaling: only(false) },
  Add: {},
  Concatenate: { axis: whole(-1) },
  LSTM: { ...RECURRENT, unit_forget_bias: flag(true) },
  GRU: { ...RECURRENT, reset_after: flag(true) },
};

/** The arguments of a layer in their normal form. @throws ModelError that names the argument and the layer */
export function configOf(layer: SourceLayer, objections: Objections): JsonObject {
  const known = { ...COMMON, ...ARGUMENTS[layer.className as keyof typeof ARGUMENTS] };
  for (const [name, value] of Object.entries(layer.config)) {
    if (value === null || Object.hasOwn(known, name)) continue;
    objections.raise(`${layer.label} has the unknown argument ${shown(name)}`, 'Remove it, or correct its name.');
  }
  const config: JsonObject = {};
  for (const [name, argument] of Object.entries(known)) {
    const value = readArgument(layer, name, argument, objections);
    if (argument.isInert !== true) config[name] = value;
  }
  if (config.negative_slope === null) config.negative_slope = config.alpha ?? null;
  delete config.alpha;
  if (config.strides === null) config.strides = config.pool_size ?? null;
  if (config.trainable === true && [config.dilation_rate ?? 1].flat().some((one) => one !== 1)) {
    throw cannotBuild(`dilation_rate of ${layer.label} must be 1, since dilated convolutions are not supported`);
  }
  return config;
}

function readArgument(layer: SourceLayer, name: string, argument: Argument, objections: Objections): Json {
  const { fallback, earlier, expected } = argument;
  const given = layer.config[name] ?? undefined;
  const value = given === undefined ? fallback : argument.read(given, layer.isKeras3);
  if (value !== undefined) return value;
  const used = objections.isLenient && typeof earlier === 'function' ? earlier(given ?? null) : undefined;
  if (used !== undefined) return used;
  const why = `${name} of ${layer.label} is ${shown(given)}, but must be ${expected}`;
  if (earlier !== 'ignored') throw cannotBuild(why);
  objections.raise(why);
  return fallback === undefined ? 0 : fallback;
}
