import { describe, expect, it } from 'vitest';
import type { Architecture } from '../../../../../src/api/index.ts';
import { CompiledModel } from '../../../../../src/ml/learning/runtime/compiled-model.ts';
import { buildModel } from '../../../../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import type { BackendName } from '../../../../../src/ml/learning/types.ts';
import { digitsSpec, wasm } from '../fleet.ts';

const COLUMNS = 36;
const CLASSES = 2;

const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const layers = (...hidden: object[]) => ({ layers: [...hidden, layer('Dense', { units: CLASSES })] });
const IMAGE = layer('Reshape', { target_shape: [6, 6, 1] });

async function runtimeOf(given: object, learning: object = {}, name: BackendName = 'wasm'): Promise<string> {
  const backend = await wasm();
  const architecture = given as Architecture;
  const model = await buildModel(
    backend,
    architecture,
    { columns: COLUMNS },
    taskOf({ architecture, classes: CLASSES }),
    1,
  );
  const spec = { ...digitsSpec({ learning }), architecture };
  const network = new CompiledModel(
    { ...backend, name },
    model,
    spec,
    COLUMNS,
    taskOf({ architecture: spec.architecture, classes: CLASSES }),
  );
  network.dispose();
  return network.runtime;
}

describe('the runtime of a model', () => {
  it.each<[string, object, object]>([
    ['the preset logistic', { preset: 'logistic' }, {}],
    ['the preset mlp', { preset: 'mlp' }, {}],
    ['the preset cnn', { preset: 'cnn' }, {}],
    ['adam', { preset: 'mlp' }, { optimizer: { name: 'adam' } }],
    ['momentum', { preset: 'cnn' }, { optimizer: { momentum: '0.9' } }],
    ['plain descent', { preset: 'mlp' }, { optimizer: { momentum: '0' }, batchSize: 7 }],
    [
      'an activation layer and no bias',
      layers(layer('Dense', { units: 9, use_bias: false }), layer('Activation', { activation: 'relu' })),
      {},
    ],
    [
      'strides and overlapping pooling windows',
      layers(
        IMAGE,
        layer('Conv2D', { filters: 5, kernel_size: [2, 3], strides: [2, 1], padding: 'same' }),
        layer('MaxPooling2D', { pool_size: 3, strides: 2, padding: 'same' }),
        layer('Flatten'),
      ),
      {},
    ],
  ])('is simd for %s', async (_, architecture, learning) => {
    expect(await runtimeOf(architecture, learning)).toBe('simd');
  });

  it.each<[string, object]>([
    ['the hinge loss', { preset: 'pegasos' }],
    ['an embedding', { preset: 'text', vocabulary: 8 }],
    ['dropout', layers(layer('Dropout', { rate: 0 }))],
    ['a frozen layer', layers(layer('Dense', { units: 4, trainable: false }))],
  ])('is tensorflow for %s', async (_, architecture) => {
    expect(await runtimeOf(architecture)).toBe('tensorflow');
  });

  it('is tensorflow if native TensorFlow is installed', async () => {
    expect(await runtimeOf({ preset: 'mlp' }, {}, 'tensorflow')).toBe('tensorflow');
  });
});
