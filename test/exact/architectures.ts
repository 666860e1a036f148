import type { TaskOptions } from '../../src/ml/learning/task/task-options.ts';

/** A model for records of COLUMNS numbers. */
export interface Sample {
  readonly architecture: object;
  readonly learning: object;
  readonly task?: Partial<TaskOptions>;
  /** Whether the features are token ids below VOCABULARY. */
  readonly isText?: boolean;
}

export const COLUMNS = 36;
export const VOCABULARY = 11;
export const CLASSES = 5;

const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const dense = (units: number, activation: string, config: object = {}) =>
  layer('Dense', { units, activation, ...config });
const classifier = (...hidden: object[]) => ({ layers: [...hidden, dense(CLASSES, 'softmax')] });
const image = (...target_shape: number[]) => layer('Reshape', { target_shape });
const SAME = { padding: 'same' };
const convolution = (filters: number, kernel_size: number, config: object = {}) =>
  layer('Conv2D', { filters, kernel_size, activation: 'relu', ...SAME, ...config });
const depthwise = (kernel_size: number) => layer('DepthwiseConv2D', { kernel_size, ...SAME });
const embedding = layer('Embedding', { input_dim: VOCABULARY, output_dim: 6, mask_zero: true });
const named = (name: string, inputs: readonly string[], one: ReturnType<typeof layer>) => ({
  ...one,
  name,
  config: { ...one.config, name },
  inbound_nodes: inputs.length === 0 ? [] : [inputs.map((input) => [input, 0, 0, {}])],
});

const SGD = { optimizer: { learningRate: '0.1', momentum: '0', decaySteps: 7 } };
const MOMENTUM = { optimizer: { learningRate: '0.1', momentum: '0.9', maxVelocity: '0.5', weightDecay: '0.01' } };
const ADAM = { optimizer: { name: 'adam', learningRate: '0.01', weightDecay: '0.01' } };
const REGRESSION = { task: 'regression', classes: 0, targetScaling: { offset: 1.7, factor: 0.3 } } as const;
const WEIGHTED = { classWeights: [0.3, 1.1, 2, 0.9, 0.7] };
const ACTIVATIONS = 'relu6 elu selu gelu silu mish sigmoid tanh softplus softsign log_softmax hard_sigmoid'.split(' ');

/** Together they have every layer, activation, optimizer and loss. */
export const SAMPLES: Readonly<Record<string, Sample>> = {
  'simd logistic': { architecture: { preset: 'logistic' }, learning: SGD, task: WEIGHTED },
  'simd mlp': { architecture: { preset: 'mlp' }, learning: MOMENTUM },
  'simd regression': { architecture: { preset: 'mlp' }, learning: ADAM, task: REGRESSION },
  'simd cnn': { architecture: { preset: 'cnn' }, learning: ADAM },
  pegasos: { architecture: { preset: 'pegasos' }, learning: {}, task: { classes: 2 } },
  activations: {
    architecture: classifier(...ACTIVATIONS.map((activation) => dense(9, activation))),
    learning: ADAM,
    task: WEIGHTED,
  },
  regularizers: {
    architecture: {
      layers: [
        layer('Rescaling', { scale: 0.7, offset: 0.1 }),
        dense(13, 'relu', {
          kernel_regularizer: { class_name: 'L1L2', config: { l1: 0.01, l2: 0.01 } },
          activity_regularizer: { class_name: 'L2', config: { l2: 0.01 } },
          kernel_constraint: { class_name: 'MaxNorm', config: { max_value: 0.5, axis: 0 } },
          bias_constraint: { class_name: 'NonNeg', config: {} },
        }),
        layer('Dropout', { rate: 0.3, seed: 5 }),
        layer('BatchNormalization'),
        layer('LeakyReLU'),
        layer('LayerNormalization'),
        layer('ReLU', { max_value: 1.5, threshold: 0.1 }),
        dense(1, 'linear'),
      ],
    },
    learning: MOMENTUM,
    task: REGRESSION,
  },
  convolutions: {
    architecture: classifier(
      image(6, 6, 1),
      layer('ZeroPadding2D'),
      convolution(9, 3),
      layer('BatchNormalization'),
      layer('SpatialDropout2D', { rate: 0.2 }),
      layer('MaxPooling2D', { pool_size: 3, strides: 1, ...SAME }),
      convolution(2, 1, { activation: 'tanh' }),
      convolution(17, 3, { strides: 2 }),
      layer('AveragePooling2D', { pool_size: 3, strides: 1, ...SAME }),
      layer('GlobalMaxPooling2D'),
    ),
    learning: SGD,
  },
  depthwise: {
    architecture: classifier(
      image(6, 6, 1),
      layer('SeparableConv2D', { filters: 10, kernel_size: 3, depth_multiplier: 2, activation: 'relu6', ...SAME }),
      ...[1, 2, 3, 5].map(depthwise),
      layer('AveragePooling2D'),
      layer('GlobalAveragePooling2D'),
    ),
    learning: MOMENTUM,
  },
  sequences: {
    architecture: classifier(
      image(12, 3),
      layer('Conv1D', { filters: 7, kernel_size: 3, activation: 'relu' }),
      layer('MaxPooling1D'),
      layer('SpatialDropout1D', { rate: 0.2 }),
      layer('AveragePooling1D', { strides: 1 }),
      layer('LSTM', { units: 5, dropout: 0.2, recurrent_dropout: 0.2, return_sequences: true }),
      layer('GRU', { units: 6, return_sequences: true }),
      layer('GlobalMaxPooling1D'),
    ),
    learning: ADAM,
  },
  text: { architecture: classifier(embedding, layer('GlobalAveragePooling1D')), learning: ADAM, isText: true },
  branches: {
    architecture: {
      layers: [
        named('in', [], layer('InputLayer', { batch_input_shape: [null, COLUMNS] })),
        named('left', ['in'], dense(8, 'relu')),
        named('right', ['in'], dense(8, 'tanh', { trainable: false })),
        named('sum', ['left', 'right'], layer('Add')),
        named('both', ['sum', 'left'], layer('Concatenate')),
        named('out', ['both'], dense(CLASSES, 'linear')),
        named('classes', ['out'], layer('Softmax')),
      ],
    },
    learning: MOMENTUM,
  },
};
