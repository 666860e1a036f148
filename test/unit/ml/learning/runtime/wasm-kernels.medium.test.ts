import type * as Core from '@tensorflow/tfjs-core';
import { beforeAll, describe, expect, it } from 'vitest';
import { type Architecture, LAYERS } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/random.ts';
import { buildModel } from '../../../../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { patchWasmKernels } from '../../../../../src/ml/learning/runtime/tensorflow/wasm-kernels.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import { wasm } from '../fleet.ts';
import { called } from '../model/keras-layers.ts';

let core: typeof Core;
beforeAll(async () => {
  ({ core } = await wasm());
  await import('@tensorflow/tfjs-backend-cpu');
});

/** The greatest difference between the results of the backends wasm and cpu. */
async function difference(compute: () => Core.Tensor): Promise<number> {
  const results: number[][] = [];
  for (const backend of ['cpu', 'wasm']) {
    await core.setBackend(backend);
    const values = core.tidy(() => [compute()])[0]!;
    results.push([...values.dataSync()]);
    values.dispose();
  }
  const [cpu, fast] = results;
  expect(fast!.length).toBe(cpu!.length);
  return cpu!.reduce((most, x, i) => Math.max(most, Math.abs(x - fast![i]!)), 0);
}

describe('patched wasm kernels', () => {
  it('multiply transposed matrices like the cpu backend', async () => {
    for (const [a, b] of [
      [false, true],
      [true, false],
      [true, true],
    ] as const) {
      const left = a ? [2, 5, 3] : [2, 3, 5];
      const right = b ? [2, 4, 5] : [2, 5, 4];
      const off = await difference(() =>
        core.matMul(core.randomNormal(left, 0, 1, 'float32', 1), core.randomNormal(right, 0, 1, 'float32', 2), a, b),
      );
      expect(off).toBeLessThan(1e-5);
    }
  });

  it('sum over images like the cpu backend', async () => {
    const images = () => core.randomNormal<Core.Rank.R4>([3, 9, 8, 5], 1, 1, 'float32', 5);
    for (const axes of [
      [0, 1, 2],
      [-2, 0, 1],
      [1, 2, 3],
      [0, 1, 2, 3],
    ])
      expect(await difference(() => core.sum(images(), axes))).toBeLessThan(1e-3);
  });

  it('free their temporary tensors', async () => {
    await core.setBackend('wasm');
    const held = core.backend().numDataIds();
    const multiply = () => core.matMul(core.ones([3, 5]), core.ones([4, 5]), false, true);
    const convolve = () => {
      const x = core.ones<Core.Rank.R4>([1, 4, 4, 1]);
      const filter = core.ones<Core.Rank.R4>([3, 3, 1, 2]);
      return core.grad((w) => core.sum(core.conv2d(x, w as Core.Tensor4D, 1, 'same')))(filter);
    };
    const add = () => core.sum(core.clone(core.ones([2, 4, 4, 3])), [0, 1, 2]);
    for (let i = 0; i < 10; i++) for (const compute of [multiply, convolve, add]) core.dispose(core.tidy(compute));
    expect(core.backend().numDataIds()).toBe(held);
  });

  it.each([
    ['same', 1, 3],
    ['same', 2, 3],
    ['valid', 1, 2],
    ['valid', 2, 3],
  ] as const)('have the gradient of Conv2D by its filter: %s, stride %i, size %i', async (pad, stride, size) => {
    const off = await difference(() => {
      const x = core.randomNormal<Core.Rank.R4>([3, 8, 7, 2], 0, 1, 'float32', 3);
      const filter = core.randomNormal<Core.Rank.R4>([size, size, 2, 4], 0, 1, 'float32', 4);
      return core.grad((w) => core.sum(core.square(core.conv2d(x, w as Core.Tensor4D, stride, pad))))(filter);
    });
    expect(off).toBeLessThan(1e-2);
  });

  it.each([
    ['same', 1, 3],
    ['same', 1, 2],
    ['same', 2, 3],
    ['valid', 1, 4],
    [1, 1, 3],
    [3, 1, 3],
  ] as const)('have the gradient of Conv2D by its input: %s, stride %i, size %i', async (pad, stride, size) => {
    const off = await difference(() => {
      const x = core.randomNormal<Core.Rank.R4>([3, 8, 7, 2], 0, 1, 'float32', 3);
      const filter = core.randomNormal<Core.Rank.R4>([size, size, 2, 4], 0, 1, 'float32', 4);
      return core.grad((image) => core.sum(core.square(core.conv2d(image as Core.Tensor4D, filter, stride, pad))))(x);
    });
    expect(off).toBeLessThan(1e-3);
  });

  it('are installed only once', () => {
    const kernel = core.getKernel('BatchMatMul', 'wasm');
    patchWasmKernels(core);
    expect(core.getKernel('BatchMatMul', 'wasm')).toBe(kernel);
  });
});

const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const dense = layer('Dense', { units: 3 });
const image = layer('Reshape', { target_shape: [8, 8, 1] });
const series = layer('Reshape', { target_shape: [16, 4] });
const conv = layer('Conv2D', { filters: 3, kernel_size: 3, padding: 'same', activation: 'tanh' });
const flat = layer('Flatten');
const merging = (class_name: string) => [
  called('InputLayer', 'x', []),
  called('Dense', 'hidden', ['x'], { units: 64 }),
  called(class_name, 'both', ['x', 'hidden']),
  called('Dense', 'out', ['both'], { units: 3 }),
];

/** Each layer that a spec may name, in a model where it matters. */
const MODELS: Readonly<Record<(typeof LAYERS)[number], readonly object[]>> = {
  InputLayer: [layer('InputLayer', { batch_input_shape: [null, 64] }), dense],
  Dense: [layer('Dense', { units: 7, activation: 'relu' }), dense],
  Activation: [layer('Dense', { units: 7 }), layer('Activation', { activation: 'sigmoid' }), dense],
  ReLU: [layer('Dense', { units: 7 }), layer('ReLU', { max_value: 1, negative_slope: 0.1, threshold: 0.2 }), dense],
  LeakyReLU: [layer('Dense', { units: 7 }), layer('LeakyReLU'), dense],
  Softmax: [layer('Dense', { units: 7 }), layer('Softmax'), dense],
  SpatialDropout1D: [series, layer('SpatialDropout1D', { rate: 0.5, seed: 1 }), flat, dense],
  SpatialDropout2D: [image, conv, layer('SpatialDropout2D', { rate: 0.5, seed: 1 }), flat, dense],
  DepthwiseConv2D: [
    image,
    conv,
    layer('DepthwiseConv2D', { kernel_size: [3, 2], strides: 2, padding: 'same', depth_multiplier: 2 }),
    flat,
    dense,
  ],
  SeparableConv2D: [image, conv, layer('SeparableConv2D', { filters: 2, kernel_size: 3 }), flat, dense],
  Add: merging('Add'),
  Concatenate: merging('Concatenate'),
  LSTM: [series, layer('LSTM', { units: 3, dropout: 0.2, recurrent_dropout: 0.2, seed: 1 }), dense],
  GRU: [series, layer('GRU', { units: 3 }), dense],
  Dropout: [layer('Dropout', { rate: 0 }), dense],
  Flatten: [image, flat, dense],
  Reshape: [image, flat, dense],
  Rescaling: [layer('Rescaling', { scale: 0.5, offset: 1 }), dense],
  Embedding: [layer('Embedding', { input_dim: 5, output_dim: 4 }), flat, dense],
  Conv1D: [series, layer('Conv1D', { filters: 3, kernel_size: 3, strides: 2 }), flat, dense],
  Conv2D: [image, conv, conv, layer('Conv2D', { filters: 2, kernel_size: [2, 3], strides: 2 }), flat, dense],
  MaxPooling1D: [series, layer('Conv1D', { filters: 3, kernel_size: 3 }), layer('MaxPooling1D'), flat, dense],
  MaxPooling2D: [image, conv, layer('MaxPooling2D', { pool_size: 3, strides: 2 }), flat, dense],
  AveragePooling1D: [series, layer('Conv1D', { filters: 3, kernel_size: 3 }), layer('AveragePooling1D'), flat, dense],
  AveragePooling2D: [image, conv, layer('AveragePooling2D', { padding: 'same' }), flat, dense],
  GlobalAveragePooling1D: [layer('Embedding', { input_dim: 5, output_dim: 4 }), layer('GlobalAveragePooling1D'), dense],
  GlobalAveragePooling2D: [image, conv, layer('GlobalAveragePooling2D'), dense],
  GlobalMaxPooling1D: [series, layer('Conv1D', { filters: 3, kernel_size: 3 }), layer('GlobalMaxPooling1D'), dense],
  GlobalMaxPooling2D: [image, conv, layer('GlobalMaxPooling2D'), dense],
  ZeroPadding2D: [
    image,
    conv,
    layer('ZeroPadding2D', {
      padding: [
        [1, 2],
        [0, 1],
      ],
    }),
    conv,
    flat,
    dense,
  ],
  BatchNormalization: [image, conv, layer('BatchNormalization'), flat, dense],
  LayerNormalization: [layer('Dense', { units: 7 }), layer('LayerNormalization'), dense],
};

describe('a model with', () => {
  it.each(LAYERS)('%s has the same gradients on wasm and cpu', async (name) => {
    const backend = await wasm();
    const random = seeded(3);
    const records = Array.from({ length: 4 }, () => Array.from({ length: 64 }, () => Math.floor(random() * 5)));
    const weigh = Float32Array.from({ length: 12 }, random);
    const results: number[][] = [];
    for (const use of ['cpu', 'wasm'] as const) {
      await core.setBackend(use);
      const layers = MODELS[name] as NonNullable<Architecture['layers']>;
      const model = await buildModel(
        { ...backend, name: use },
        { layers },
        { columns: 64 },
        taskOf({ architecture: { layers }, classes: 3 }),
        11,
      );
      const { value, grads } = core.variableGrads(() => {
        const logits = model.apply(core.tensor2d(records), { training: true }) as Core.Tensor;
        return core.sum(core.mul(logits, core.tensor2d(weigh, [4, 3]))) as Core.Scalar;
      });
      expect(Object.keys(grads).length).toBe(model.trainableWeights.length);
      const inOrder = model.trainableWeights.flatMap((weight) => [
        ...(grads[(weight.read() as Core.Variable).name]?.dataSync() ?? []),
      ]);
      results.push([...value.dataSync(), ...inOrder]);
      model.dispose();
    }
    const [cpu = [], fast = []] = results;
    expect(fast.length).toBe(cpu.length);
    expect(cpu.some((value) => value !== 0)).toBe(true);
    cpu.forEach((value, i) => {
      expect(Math.abs(value - (fast[i] ?? Number.NaN))).toBeLessThan(1e-3 * Math.max(1, Math.abs(value)));
    });
  });
});
