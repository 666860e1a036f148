import {
  type Argument,
  type Arguments,
  anyNumber,
  choice,
  decimal,
  notNegative,
  oneOrList,
  only,
  whole,
} from './arguments.ts';
import { inSnakeCase, isObject, type Json, type JsonObject } from './layer-json.ts';

/** An initializer, regularizer or constraint of Keras, with all its arguments. */
export interface WeightOption {
  readonly class_name: string;
  readonly config: JsonObject;
}

/** A class with its arguments. One that is a special case of another gives that one's name, and its other arguments. */
type OptionClass = readonly [name: string, arguments: Arguments, fixed?: JsonObject];

const seed = whole(null);
const fans = { seed, input_axes: only(null), output_axes: only(null) };
const normal = { mean: anyNumber(0), stddev: notNegative(0.05), seed };
const scaling = (scale: number, mode: string, distribution: string): OptionClass => [
  'VarianceScaling',
  fans,
  { scale, mode, distribution },
];

/** By name in lower case and without underscores, since `glorot_uniform`, `glorotUniform` and `GlorotUniform` are all in use. */
const INITIALIZERS: Readonly<Record<string, OptionClass>> = {
  zeros: ['Zeros', {}],
  ones: ['Ones', {}],
  constant: ['Constant', { value: anyNumber(0) }],
  identity: ['Identity', { gain: anyNumber(1) }],
  orthogonal: ['Orthogonal', { gain: anyNumber(1), seed }],
  randomnormal: ['RandomNormal', normal],
  truncatednormal: ['TruncatedNormal', normal],
  randomuniform: ['RandomUniform', { minval: anyNumber(-0.05), maxval: anyNumber(0.05), seed }],
  variancescaling: [
    'VarianceScaling',
    {
      ...fans,
      scale: notNegative(1),
      mode: choice('fan_in', 'fan_out', 'fan_avg'),
      distribution: choice('normal', 'truncated_normal', 'untruncated_normal', 'uniform'),
    },
  ],
  glorotnormal: scaling(1, 'fan_avg', 'normal'),
  glorotuniform: scaling(1, 'fan_avg', 'uniform'),
  henormal: scaling(2, 'fan_in', 'normal'),
  heuniform: scaling(2, 'fan_in', 'uniform'),
  lecunnormal: scaling(1, 'fan_in', 'normal'),
  lecununiform: scaling(1, 'fan_in', 'uniform'),
};

const REGULARIZERS: Readonly<Record<string, OptionClass>> = {
  l1: ['L1L2', { l1: notNegative(0.01) }, { l2: 0 }],
  l2: ['L1L2', { l2: notNegative(0.01) }, { l1: 0 }],
  l1l2: ['L1L2', { l1: notNegative(0), l2: notNegative(0) }],
};

const axis = oneOrList(whole(0));
const CONSTRAINTS: Readonly<Record<string, OptionClass>> = {
  maxnorm: ['MaxNorm', { max_value: notNegative(2), axis }],
  minmaxnorm: [
    'MinMaxNorm',
    {
      min_value: notNegative(0),
      max_value: notNegative(1),
      rate: decimal('from 0 to 1', (x) => x >= 0 && x <= 1, 1),
      axis,
    },
  ],
  nonneg: ['NonNeg', {}],
  unitnorm: ['UnitNorm', { axis }],
};

/** Reads a name, or `{class_name, config}`. @param isLenient whether unknown arguments are left out instead of refused */
function optionOf(classes: typeof INITIALIZERS, value: Json, isLenient = false): JsonObject | undefined {
  const { class_name, config } = isObject(value) ? inSnakeCase(value) : { class_name: value, config: {} };
  const key = typeof class_name === 'string' ? class_name.replaceAll('_', '').toLowerCase() : '';
  if (!Object.hasOwn(classes, key)) return undefined;
  const [name, known, fixed] = classes[key] as OptionClass;
  const given = Object.entries(inSnakeCase(isObject(config) ? config : {})).filter(([, one]) => one !== null);
  const isUnknown = ([one, is]: [string, Json]) => !Object.hasOwn(known, one) && !(one === 'dtype' && is === 'float32');
  if (!isLenient && given.some(isUnknown)) return undefined;
  const read: JsonObject = { ...fixed };
  for (const [one, argument] of Object.entries(known)) {
    const stated = given.find(([other]) => other === one);
    const found = stated === undefined ? argument.fallback : argument.read(stated[1], false);
    if (found === undefined) return undefined;
    if (argument.isInert !== true) read[one] = found;
  }
  return { class_name: name, config: read };
}

export const initializer = (fallback: string): Argument => ({
  fallback: optionOf(INITIALIZERS, fallback) ?? null,
  read(value, isKeras3) {
    const found = optionOf(INITIALIZERS, value);
    // TensorFlow.js truncates its `normal` distribution without making up for the lost variance, as Keras does.
    if (isKeras3 && isObject(found?.config) && found.config.distribution === 'normal') {
      found.config.distribution = 'truncated_normal';
    }
    return found;
  },
  expected: 'a built-in initializer of Keras with valid arguments',
  earlier: (value) => optionOf(INITIALIZERS, value || fallback, true),
});

export const REGULARIZER: Argument = {
  fallback: null,
  read: (value) => optionOf(REGULARIZERS, value),
  expected: 'L1, L2 or L1L2 with factors of at least 0',
  earlier: 'ignored',
};

export const CONSTRAINT: Argument = {
  fallback: null,
  read: (value) => optionOf(CONSTRAINTS, value),
  expected: 'MaxNorm, MinMaxNorm, NonNeg or UnitNorm with valid arguments',
  earlier: 'ignored',
};

/** The initializer, regularizer or constraint of a weight of a layer, or its activity regularizer. */
export function weightOption(
  config: JsonObject,
  weight: string,
  kind: 'initializer' | 'regularizer' | 'constraint',
): WeightOption | undefined {
  // The arguments for `recurrent_kernel` are called `recurrent_initializer` and so on.
  return (config[`${weight.replace('_kernel', '')}_${kind}`] ?? undefined) as WeightOption | undefined;
}
