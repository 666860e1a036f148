import { describe, expect, it } from 'vitest';
import type { Architecture } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/random.ts';
import { mergeInto } from '../../../../../src/ml/learning/model/weight-layout.ts';
import { CompiledModel } from '../../../../../src/ml/learning/runtime/compiled-model.ts';
import { buildModel } from '../../../../../src/ml/learning/runtime/tensorflow/build-model.ts';
import type { TaskOptions } from '../../../../../src/ml/learning/task/task-options.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import { digitsSpec, wasm } from '../fleet.ts';

const COLUMNS = 36;
const CLASSES = 10;
const STEPS = 30;

const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const dense = (units: number, config: object = {}) => layer('Dense', { units, ...config });
const RELU = { activation: 'relu' };
const image = (...target_shape: number[]) => layer('Reshape', { target_shape });
const convolution = (filters: number, kernel_size: number | number[], config: object = {}) =>
  layer('Conv2D', { filters, kernel_size, ...RELU, ...config });
const pooling = (config: object = {}) => layer('MaxPooling2D', config);
const flat = layer('Flatten');
const SAME = { padding: 'same' };
const ADAM = { optimizer: { name: 'adam', learningRate: '0.01', decaySteps: 50 } };
const MOMENTUM = { optimizer: { learningRate: '0.1', decaySteps: 50, momentum: '0.9' } };
const LIMITED = { optimizer: { ...MOMENTUM.optimizer, maxVelocity: '0.3' } };
const decayed = ({ optimizer }: { readonly optimizer: object }) => ({
  optimizer: { ...optimizer, weightDecay: '0.2' },
});
/** Does nothing, but models with it are computed by TensorFlow.js. */
const DROPOUT = layer('Dropout', { rate: 0 });

async function networkOf(
  layers: readonly object[],
  learning: object,
  options: Partial<TaskOptions> = {},
): Promise<CompiledModel> {
  const backend = await wasm();
  const architecture = { layers } as Architecture;
  const task = taskOf({ architecture, classes: CLASSES, ...options });
  const model = await buildModel(backend, architecture, { columns: COLUMNS }, task, 1);
  return new CompiledModel(backend, model, { ...digitsSpec({ learning }), architecture }, COLUMNS, task);
}

function weightsOf(network: CompiledModel): Float32Array {
  const weights = new Float32Array(network.layout.size);
  network.read(weights);
  return weights;
}

function expectClose(found: Float32Array, wanted: Float32Array): void {
  expect(found.length).toBe(wanted.length);
  expect(found.reduce((most, x, i) => Math.max(most, Math.abs(x - wanted[i]!)), 0)).toBeLessThan(1e-5);
}

describe('a model learns as in TensorFlow.js', () => {
  it.each<[string, readonly object[], object, Partial<TaskOptions>?]>([
    ['the preset', [dense(32, RELU), dense(10)], {}],
    ['one layer', [dense(10)], {}],
    ['widths and batches that fill no vector', [dense(13, RELU), dense(5), dense(10)], { batchSize: 7 }],
    ['no biases', [dense(9, { ...RELU, use_bias: false }), dense(10, { use_bias: false })], {}],
    [
      'relu as a layer, also at the end',
      [dense(70), layer('Activation', RELU), dense(10), layer('Activation', RELU)],
      {},
    ],
    ['reshaped records', [image(6, 6), flat, dense(10)], {}],
    ['a decaying learning rate', [dense(32, RELU), dense(10)], { optimizer: { learningRate: '0.5', decaySteps: 5 } }],
    ['momentum', [dense(70, RELU), dense(10)], MOMENTUM],
    ['a clipped velocity, with padding', [dense(70, RELU), dense(13), dense(10)], LIMITED],
    ['a clipped velocity, with convolutions', [image(6, 6, 1), convolution(8, 3), flat, dense(10)], LIMITED],
    [
      'regression',
      [dense(32, RELU), dense(1)],
      {},
      { task: 'regression', targetScaling: { offset: 4.5, factor: 0.35 } },
    ],
    ['class weights', [dense(13, RELU), dense(10)], {}, { classWeights: [3, 0.2, 1, 1, 0.5, 2, 1, 0.1, 1, 0.2] }],
    ['weight decay', [dense(70, RELU), dense(13), dense(10)], decayed({ optimizer: { decaySteps: 5 } })],
    ['weight decay with adam', [dense(70, RELU), dense(10)], decayed(ADAM)],
    [
      'weight decay with convolutions and momentum',
      [image(6, 6, 1), convolution(6, 3), flat, dense(10)],
      decayed(MOMENTUM),
    ],
    ['adam', [dense(70, RELU), dense(10)], ADAM],
    [
      'convolutions and pooling',
      [image(6, 6, 1), convolution(8, 3, SAME), pooling(), convolution(16, 3, SAME), pooling(), flat, dense(10)],
      {},
    ],
    [
      'channels that fill no vector, odd sides, and convolutions with momentum',
      [image(4, 3, 3), convolution(6, [2, 3], SAME), convolution(5, 2), flat, dense(12, RELU), dense(10)],
      { ...MOMENTUM, batchSize: 7 },
    ],
    [
      'windows that overlap, with strides and adam',
      [
        image(9, 4, 1),
        convolution(9, 3, { ...SAME, strides: [2, 1] }),
        pooling({ pool_size: 3, strides: 2, ...SAME }),
        flat,
        dense(10),
      ],
      ADAM,
    ],
    [
      'more patches than are gathered at once',
      [image(6, 6, 1), convolution(32, 1), convolution(8, 3, SAME), flat, dense(10)],
      ADAM,
    ],
    [
      'convolutions without relu or bias',
      [
        image(6, 6, 1),
        convolution(4, 3, { activation: 'linear', use_bias: false }),
        pooling({ pool_size: [3, 2], strides: 1 }),
        flat,
        dense(10),
      ],
      {},
    ],
  ])('%s', async (_, layers, learning, task = {}) => {
    const [fast, slow] = [
      await networkOf(layers, learning, task),
      await networkOf([DROPOUT, ...layers], learning, task),
    ];
    expect([fast.runtime, slow.runtime]).toEqual(['simd', 'tensorflow']);
    expect(weightsOf(fast)).toEqual(weightsOf(slow));
    const random = seeded(1);
    const rows = digitsSpec({ learning }).learning.batchSize;
    const records = (count: number) => Float32Array.from({ length: count * COLUMNS }, () => random() - 0.3);
    for (let age = 1; age <= STEPS; age++) {
      const features = records(rows);
      const labels = Int32Array.from({ length: rows }, () => Math.floor(random() * CLASSES));
      expect(fast.step(features, labels, age)).toBeCloseTo(slow.step(features, labels, age), 5);
      // A merge, which momentum follows.
      if (age === STEPS / 2) {
        const merged = weightsOf(slow).map((weight) => weight / 2);
        for (const network of [fast, slow]) {
          network.followMerge(weightsOf(network), merged, 0.2, age);
          network.write(merged);
        }
      }
    }
    expectClose(weightsOf(fast), weightsOf(slow));
    // More records than are computed at once.
    const features = records(150);
    expectClose(fast.logits(features), slow.logits(features));
    fast.write(weightsOf(slow));
    expect(weightsOf(fast)).toEqual(weightsOf(slow));
    for (const network of [fast, slow]) network.dispose();
  });

  it('moves its weights towards others exactly as a merge would', async () => {
    for (const first of [[], [DROPOUT]]) {
      const network = await networkOf([...first, dense(13, RELU), dense(10)], {});
      const [own, received] = [weightsOf(network), weightsOf(network).map(Math.cos)];
      network.blend(received, 0.3);
      mergeInto(own, received, 0.3);
      expect(weightsOf(network)).toEqual(own);
      network.dispose();
    }
  });

  it('but not if a layer is applied to each part of a record', async () => {
    const series = [layer('Reshape', { target_shape: [9, 4] }), dense(4, RELU), layer('Flatten'), dense(10)];
    const [one, other] = [await networkOf(series, {}), await networkOf([DROPOUT, ...series], {})];
    const record = Float32Array.from({ length: COLUMNS }, Math.cos);
    expectClose(one.logits(record), other.logits(record));
  });
});

describe.each([
  ['with SIMD', []],
  ['in TensorFlow.js', [DROPOUT]],
])('momentum %s', (_, first) => {
  const layers = [...first, dense(10, { use_bias: false })];
  /** How far a step on one record moves each weight. A record of zeros has no gradient. */
  const moveOf = (network: CompiledModel, feature: number): Float32Array => {
    const before = weightsOf(network);
    network.step(new Float32Array(COLUMNS).fill(feature), Int32Array.of(3), 1);
    return weightsOf(network).map((weight, i) => weight - before[i]!);
  };

  it.each([
    [{}, 0.25],
    [{ optimizer: { learningRate: '0.2', momentum: '0.5', maxVelocity: '7' } }, 1.4],
  ])('takes no step that is longer than rate times maxVelocity: %j', async (learning, length) => {
    const network = await networkOf(layers, learning);
    network.write(new Float32Array(network.layout.size));
    expect(Math.hypot(...moveOf(network, 1000))).toBeCloseTo(length, 4);
    network.dispose();
  });

  it.each([
    [{ localSteps: 1 }, 0.0036],
    [{ localSteps: 100 }, 0.00036],
    [{ optimizer: { learningRate: '0.3' } }, 0],
    [ADAM, 0],
  ])('continues a merge of 0.05 in the next step, if there is momentum: %j', async (learning, moved) => {
    const network = await networkOf(layers, learning);
    moveOf(network, 0);
    const own = weightsOf(network);
    network.followMerge(
      own,
      own.map((weight) => weight + 0.1),
      0.5,
      1,
    );
    expectClose(moveOf(network, 0), own.fill(moved));
    network.dispose();
  });
});
