import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Architecture } from '../../../../../src/api/index.ts';
import { ModelError } from '../../../../../src/ml/data/errors.ts';
import { graphOf } from '../../../../../src/ml/learning/model/graph.ts';
import { vocabularyOf } from '../../../../../src/ml/learning/model/topology.ts';
import { called } from './keras-layers.ts';

const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const dense = (config: object = {}) => layer('Dense', { name: 'hidden', units: 4, ...config });
const out = layer('Dense', { units: 3, activation: 'softmax' });
const image = layer('Reshape', { target_shape: [8, 8, 1] });
const series = layer('Reshape', { target_shape: [16, 4] });
const flat = layer('Flatten');
const conv = (config: object = {}) => layer('Conv2D', { name: 'conv', filters: 2, kernel_size: 3, ...config });
const embedding = (config: object = {}) => layer('Embedding', { input_dim: 5, output_dim: 3, ...config });
const input = called('InputLayer', 'x', [], { batch_shape: [null, 64] });

const keras = (layers: readonly object[], config: object = {}): Architecture => ({
  keras: JSON.stringify({ class_name: 'Functional', config: { layers, ...config } }),
});
const graph = (architecture: object, shape?: number[]) =>
  graphOf({ architecture: architecture as Architecture, classes: 3, columns: 64, shape });

/** Layers that release 0.2.0 trained, although a part of them had no effect. */
const IGNORED: readonly [object[], RegExp][] = [
  [[dense({ unit: 5 }), out], /layer "hidden" \(Dense\) has the unknown argument "unit"/],
  [[dense({ lora_rank: 2 }), out], /lora_rank of layer "hidden" \(Dense\) is 2/],
  [[dense({ dtype: 'int32' }), out], /dtype of layer "hidden" \(Dense\) is "int32", but must be float32/],
  [[dense({ kernel_regularizer: layer('L1L2', { l1: -1 }) }), out], /kernel_regularizer of layer "hidden"/],
  [[dense({ bias_constraint: layer('MaxNorm', { axis: 1 }) }), out], /constraint on bias of layer "hidden"/],
  [[dense({ input_shape: [3] }), out], /takes records of shape \[3\], but those of the data have the shape \[64\]/],
  [[layer('Dropout', { rate: 1 }), out], /rate of layer 0 \(Dropout\) is 1/],
  [[image, conv({ groups: 2 }), flat, out], /groups of layer "conv" \(Conv2D\) is 2, but must be 1/],
  [[image, layer('GlobalMaxPooling2D', { keepdims: true }), out], /keepdims of layer 1/],
  [
    [series, layer('Conv1D', { filters: 2, kernel_size: 3, data_format: 'channels_first' }), flat, out],
    /data_format of/,
  ],
  [[layer('LayerNormalization', { rms_scaling: true }), out], /rms_scaling of layer 0/],
  [
    [layer('Rescaling', { scale: 1 }), embedding(), flat, out],
    /layer 1 \(Embedding\) does not read the input directly/,
  ],
  [[out, layer('Dropout', { rate: 0.1 })], /layer 0 \(Dense\) gives probabilities/],
];

describe('a part of an architecture that cannot have its effect', () => {
  it.each(IGNORED)('is refused by name in a Keras model: %# %j', (layers, says) => {
    expect(() => graph(keras(layers))).toThrow(says);
  });

  it.each(IGNORED)('is a note in layers that release 0.2.0 trained: %# %j', (layers, says) => {
    expect(graph({ layers }).notes).toEqual([expect.stringMatching(says)]);
  });

  it.each([
    ['a newer layer', [dense({ unit: 5 }), layer('ReLU'), out]],
    ['a module', [{ ...dense({ unit: 5 }), module: 'keras.layers' }, out]],
    ['a policy as the first type', [dense({ unit: 5, dtype: layer('DTypePolicy', { name: 'float32' }) }), out]],
  ])('is refused in layers with %s, which release 0.2.0 did not train', (_, layers) => {
    expect(() => graph({ layers })).toThrow('unknown argument "unit"');
  });

  it('includes the mask of release 0.2.0, so that its versions answer as before', () => {
    const layers = [embedding({ mask_zero: true }), layer('GlobalAveragePooling1D'), out];
    expect(graph(keras(layers)).layers[1]?.mask).toBe('input');
    expect(graph({ layers }).layers[1]?.mask).toBeUndefined();
    expect(graph({ layers }).notes).toEqual([expect.stringContaining('mask_zero of layer 0')]);
  });
});

describe('a Keras model', () => {
  const hidden = called('Dense', 'hidden', ['x'], { units: 3 });
  const withCall = (call: object) => ({ ...hidden, inbound_nodes: [{ ...hidden.inbound_nodes[0], ...call }] });

  it.each<[string, Architecture, RegExp]>([
    ['is not JSON', { keras: '{' }, /architecture.keras is not valid JSON/],
    ['is only a list of layers', { keras: '[]' }, /architecture.keras is not a Keras model/],
    [
      'has an unknown layer',
      keras([layer('Attention', { name: 'look' })]),
      /Layer Attention is not supported \(layer "look"\)/,
    ],
    ['has a custom layer', keras([{ ...out, module: 'mine' }]), /Layer mine.Dense is not supported/],
    ['has two inputs', keras([input, called('InputLayer', 'y', []), hidden]), /"y".*only one input/],
    [
      'has two outputs',
      keras([input, hidden], {
        output_layers: [
          ['x', 0, 0],
          ['hidden', 0, 0],
        ],
      }),
      /several outputs/,
    ],
    [
      'shares a layer',
      keras([input, { ...hidden, inbound_nodes: [{}, {}] }]),
      /"hidden" \(Dense\) is called several times/,
    ],
    ['has a cycle', keras([input, called('Dense', 'a', ['a'], { units: 3 })]), /not the output of an earlier layer/],
    [
      'forces training',
      keras([input, withCall({ kwargs: { training: true } })]),
      /called with the argument "training"/,
    ],
    [
      'adds other shapes',
      keras([input, hidden, called('Add', 'sum', ['x', 'hidden'])]),
      /"sum" \(Add\) needs several inputs of the same shape/,
    ],
    ['is dilated', keras([image, conv({ dilation_rate: [2, 2] }), flat, out]), /dilation_rate of layer "conv"/],
    [
      'has channels first',
      keras([image, conv({ data_format: 'channels_first' }), flat, out]),
      /data_format of layer "conv"/,
    ],
    [
      'is stateful',
      keras([series, layer('LSTM', { units: 2, stateful: true }), out]),
      /stateful of layer 1 \(LSTM\) is true/,
    ],
    ['has a recurrent layer for flat rows', keras([layer('GRU', { units: 2 }), out]), /needs sequences of shape/],
    [
      'has the hard sigmoid of Keras 3',
      keras([{ ...dense({ activation: 'hard_sigmoid' }), module: 'keras.layers' }, out]),
      /activation of layer "hidden"/,
    ],
    [
      'has another regularizer',
      keras([dense({ kernel_regularizer: layer('OrthogonalRegularizer') }), out]),
      /must be L1, L2 or L1L2/,
    ],
    [
      'penalizes its probabilities',
      keras([layer('Dense', { ...out.config, activity_regularizer: 'l2' })]),
      /activity_regularizer of layer 0/,
    ],
    [
      'normalizes masked steps',
      keras([embedding({ mask_zero: true }), layer('BatchNormalization'), flat, out]),
      /does not support the mask/,
    ],
    ['is frozen', keras([layer('Dense', { units: 3, trainable: false })]), /no trainable weights/],
    [
      'has one output for three classes',
      keras([layer('Dense', { units: 1, activation: 'sigmoid' })]),
      /Set it to softmax/,
    ],
    [
      'has a huge recurrent layer',
      keras([series, layer('LSTM', { units: 5000 }), out]),
      /units of layer 1 \(LSTM\) is 5000/,
    ],
    [
      'has a huge kernel',
      keras([embedding({ output_dim: 20_000 }), layer('GRU', { units: 1000 }), out]),
      /weights up to layer 1 \(GRU\)/,
    ],
    [
      'has a huge output',
      keras([image, layer('SeparableConv2D', { filters: 1, kernel_size: 1, depth_multiplier: 1e6 }), flat, out]),
      /has an output of shape \[8, 8, 1000000\]/,
    ],
  ])('that %s is refused', (_, architecture, says) => {
    expect(() => graph(architecture)).toThrow(says);
  });

  it('gets records in the shape of its input, unless the data have their sides in another order', () => {
    const model = keras([layer('InputLayer', { batch_shape: [null, 4, 8, 2] }), conv(), flat, out]);
    expect(graph(model).layers[0]?.shape).toEqual([4, 8, 2]);
    expect(() => graph(model, [2, 4, 8])).toThrow('those of the data have the shape [2,4,8]');
  });

  it('has token ids as features if an Embedding reads them', () => {
    expect(vocabularyOf(keras([layer('InputLayer'), embedding(), flat, out]))).toBe(5);
    expect(vocabularyOf(keras([out]))).toBeUndefined();
  });

  it('is read or refused with a ModelError, whatever an argument is', () => {
    const layers = [
      embedding(),
      layer('LSTM', { units: 2, return_sequences: true }),
      layer('LayerNormalization'),
      flat,
      out,
    ];
    const names = [
      'units',
      'axis',
      'dtype',
      'activation',
      'kernel_initializer',
      'gamma_constraint',
      'input_shape',
      'constructor',
    ];
    const change = fc.tuple(fc.nat(layers.length - 1), fc.constantFrom(...names), fc.jsonValue());
    fc.assert(
      fc.property(change, ([at, name, value]) => {
        try {
          graph(keras(layers.with(at, layer(layers[at]!.class_name, { ...layers[at]!.config, [name]: value }))));
        } catch (error) {
          if (!(error instanceof ModelError)) throw error;
        }
      }),
      { numRuns: 200, seed: 1 },
    );
  });
});
