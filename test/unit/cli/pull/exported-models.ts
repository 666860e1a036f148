/** The models that exported.long.test.ts writes. Together they have every preset, layer and activation. */
import type { Architecture } from '../../../../src/api/index.ts';
import { declaredEncoding } from '../../../../src/ml/data/index.ts';
import type { ModelDescription } from '../../../../src/ml/learning/index.ts';

type Layer = readonly [className: string, config?: object];

const stack = (...layers: readonly Layer[]) =>
  ({ layers: layers.map(([class_name, config = {}]) => ({ class_name, config })) }) as Architecture;

/** A functional model of Keras 3. @param layers by name, each with the names of its inputs */
function functional(shape: readonly number[], layers: Record<string, readonly [string, object, ...string[]]>) {
  const tensor = (name: string) => ({ class_name: '__keras_tensor__', config: { keras_history: [name, 0, 0] } });
  const all = Object.entries({ x: ['InputLayer', { batch_shape: [null, ...shape] }] as const, ...layers }).map(
    ([name, [class_name, config, ...inputs]]) => ({
      module: 'keras.layers',
      class_name,
      name,
      config: { ...config, name },
      inbound_nodes:
        inputs.length === 0
          ? []
          : [{ args: inputs.length > 1 ? [inputs.map(tensor)] : inputs.map(tensor), kwargs: {} }],
    }),
  );
  const config = { layers: all, input_layers: ['x', 0, 0], output_layers: [all.at(-1)!.name, 0, 0] };
  return { keras: JSON.stringify({ class_name: 'Functional', config }) };
}

const classifier = (architecture: Architecture, shape: readonly number[], more: Partial<ModelDescription> = {}) =>
  ({
    task: 'classification',
    architecture,
    classes: 3,
    columns: shape.reduce((a, b) => a * b, 1),
    ...(shape.length > 1 ? { shape } : {}),
    scaling: { factor: 0.5 },
    ...more,
  }) satisfies ModelDescription;

const softmax: Layer = ['Dense', { units: 3, activation: 'softmax' }];
const standardised = { scaling: { factor: [2, 0.5, 1, 0.25], offset: [1, -2, 0.5, 3] } };
const regression = { task: 'regression', classes: 0, targetScaling: { offset: 5, factor: 0.25 } } as const;
const tokens = { scaling: { factor: 1 } };
/** Number of tokens of the models with an Embedding. */
export const VOCABULARY = 4;
const embedding = (mask_zero: boolean): Layer => ['Embedding', { input_dim: VOCABULARY, output_dim: 3, mask_zero }];
const ACTIVATIONS = 'relu relu6 elu selu gelu silu mish sigmoid tanh softplus softsign softmax log_softmax'.split(' ');
const first = { data_format: 'channels_first' };

export const MODELS: Readonly<Record<string, ModelDescription>> = {
  'preset logistic': classifier({ preset: 'logistic' }, [4], {
    ...standardised,
    schema: { columns: [], classes: ['Amsel', 'Krähe', 'Möwe'] },
  }),
  'preset pegasos': classifier({ preset: 'pegasos' }, [4], { classes: 2 }),
  'preset mlp': classifier({ preset: 'mlp' }, [4], standardised),
  'preset mlp for regression': classifier({ preset: 'mlp' }, [4], { ...standardised, ...regression }),
  'preset cnn': classifier({ preset: 'cnn' }, [6, 5, 2]),
  'preset text': classifier({ preset: 'text', vocabulary: VOCABULARY }, [5], tokens),
  'a sigmoid output': classifier(stack(['Dense', { units: 4 }], ['Dense', { units: 1, activation: 'sigmoid' }]), [4], {
    classes: 2,
  }),
  'every activation, side by side': classifier(
    functional([4], {
      ...Object.fromEntries(ACTIVATIONS.map((activation) => [activation, ['Dense', { units: 2, activation }, 'x']])),
      all: ['Concatenate', {}, ...ACTIVATIONS.toReversed()],
      logits: ['Dense', { units: 3 }, 'all'],
      out: ['Softmax', {}, 'logits'],
    }),
    [4],
    { scaling: { factor: 4 } },
  ),
  'rectifiers, regularizers and constraints': classifier(
    stack(
      ['Rescaling', { scale: [1, 2, 3, 4], offset: 0.5 }],
      ['Dense', { units: 8, kernel_regularizer: 'l2', activity_regularizer: 'l1', bias_constraint: 'non_neg' }],
      ['ReLU', { max_value: 1.5, negative_slope: 0.2, threshold: 0.3 }],
      ['Dropout', { rate: 0.5 }],
      ['Dense', { units: 8, use_bias: false, kernel_constraint: 'max_norm', trainable: false }],
      ['LeakyReLU', { negative_slope: 0.1 }],
      ['Activation', { activation: 'tanh' }],
      ['Dense', { units: 1 }],
    ),
    [4],
    regression,
  ),
  'normalization on several axes': classifier(
    stack(
      ['BatchNormalization', { axis: 1, center: false }],
      ['LayerNormalization', { axis: [1, 2] }],
      ['BatchNormalization', { scale: false, trainable: false }],
      ['LayerNormalization', { center: false }],
      ['LayerNormalization', { axis: 1, scale: false }],
      ['Flatten'],
      softmax,
    ),
    [3, 4],
  ),
  'convolutions and pooling of images': classifier(
    stack(
      ['Conv2D', { filters: 3, kernel_size: [2, 3], strides: [2, 1], padding: 'same' }],
      [
        'ZeroPadding2D',
        {
          padding: [
            [1, 0],
            [1, 1],
          ],
        },
      ],
      ['MaxPooling2D', { pool_size: 2, strides: 1 }],
      ['SpatialDropout2D', { rate: 0.2 }],
      ['AveragePooling2D', { pool_size: 3, strides: 2, padding: 'same' }],
      ['MaxPooling2D', { pool_size: 2, padding: 'same' }],
      ['Flatten'],
      softmax,
    ),
    [9, 7, 2],
  ),
  'depthwise convolutions': classifier(
    stack(
      ['DepthwiseConv2D', { kernel_size: [3, 2], strides: 2, padding: 'same', depth_multiplier: 2 }],
      ['SeparableConv2D', { filters: 3, kernel_size: 2, depth_multiplier: 3, activation: 'tanh' }],
      ['Flatten'],
      softmax,
    ),
    [5, 6, 2],
  ),
  'residual blocks and branches of unequal depth': classifier(
    functional([4, 4, 2], {
      a: ['Conv2D', { filters: 2, kernel_size: 3, padding: 'same', use_bias: false }, 'x'],
      skip: ['Conv2D', { filters: 2, kernel_size: 1 }, 'x'],
      b: ['BatchNormalization', {}, 'a'],
      c: ['ReLU', {}, 'b'],
      d: ['Conv2D', { filters: 2, kernel_size: 1 }, 'c'],
      sum: ['Add', {}, 'd', 'x', 'skip'],
      tall: ['Concatenate', { axis: 1 }, 'sum', 'c'],
      mean: ['GlobalAveragePooling2D', {}, 'tall'],
      most: ['GlobalMaxPooling2D', {}, 'sum'],
      both: ['Concatenate', {}, 'most', 'mean'],
      out: ['Dense', { units: 3, activation: 'softmax' }, 'both'],
    }),
    [4, 4, 2],
  ),
  'convolutions of text': classifier(
    stack(
      embedding(false),
      ['SpatialDropout1D', { rate: 0.2 }],
      ['Conv1D', { filters: 3, kernel_size: 2, padding: 'same', activation: 'relu' }],
      ['AveragePooling1D', { pool_size: 2, strides: 1 }],
      ['MaxPooling1D', { pool_size: 2, padding: 'same' }],
      ['GlobalMaxPooling1D'],
      softmax,
    ),
    [6],
    tokens,
  ),
  'masked LSTM': classifier(
    stack(
      embedding(true),
      ['LSTM', { units: 3, return_sequences: true }],
      ['LSTM', { units: 2, go_backwards: true }],
      softmax,
    ),
    [6],
    tokens,
  ),
  'masked GRU and mean in a functional model': classifier(
    functional([6], {
      words: [...(embedding(true) as [string, object]), 'x'],
      read: ['GRU', { units: 2 }, 'words'],
      mean: ['GlobalAveragePooling1D', {}, 'words'],
      both: ['Concatenate', {}, 'read', 'mean'],
      out: ['Dense', { units: 3, activation: 'softmax' }, 'both'],
    }),
    [6],
    tokens,
  ),
  'GRU of all kinds': classifier(
    stack(
      ['GRU', { units: 3, return_sequences: true, go_backwards: true, dropout: 0.1 }],
      ['GRU', { units: 3, return_sequences: true, use_bias: false, activation: 'gelu' }],
      ['GRU', { units: 2, reset_after: false }],
      ['Dense', { units: 1 }],
    ),
    [4, 2],
    regression,
  ),
  'the hard sigmoid of Keras 2': classifier(
    stack(
      ['LSTM', { units: 3, return_sequences: true, recurrent_activation: 'hard_sigmoid' }],
      ['GRU', { units: 3, activation: 'hard_sigmoid', recurrent_activation: 'hard_sigmoid' }],
      ['Dense', { units: 4, activation: 'hard_sigmoid' }],
      softmax,
    ),
    [4, 2],
  ),
  'channels first, which release 0.2.0 accepted': classifier(
    stack(
      ['Reshape', { target_shape: [2, 4, 5] }],
      ['Conv2D', { filters: 3, kernel_size: 2, ...first }],
      ['MaxPooling2D', { pool_size: 2, strides: 1, ...first }],
      ['Flatten', first],
      softmax,
    ),
    [40],
  ),
  'preset tabular': classifier({ preset: 'tabular' }, [4], {
    ...standardised,
    encoding: declaredEncoding([
      { name: 'a', bins: ['-3', '-1', '-0.999', '2'] },
      { name: 'b', factor: '1' },
      { name: 'c', categories: ['x', 'y'] },
    ]),
  }),
};
