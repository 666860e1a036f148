import { createHash } from 'node:crypto';
import type { Tensor } from '@tensorflow/tfjs-core';
import { describe, expect, it } from 'vitest';
import type { Architecture } from '../../../../../src/api/index.ts';
import { buildModel } from '../../../../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import { digitsSpec, engine, wasm } from '../fleet.ts';

const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const out = layer('Dense', { units: 3 });
const series = layer('Reshape', { target_shape: [16, 4] });

async function built(given: object, seed = 7) {
  const architecture = given as Architecture;
  return buildModel(await wasm(), architecture, { columns: 64 }, taskOf({ architecture, classes: 3 }), seed);
}

async function firstWeights(architecture: object, seed?: number): Promise<number[][]> {
  const model = await built(architecture, seed);
  const weights = model.layers.flatMap((one) => one.weights.map((weight) => [...weight.read().dataSync()]));
  model.dispose();
  return weights;
}

describe('the first weights', () => {
  it.each([
    [{}, '5aa97675c8de'],
    [{ preset: 'cnn' }, '2dd31831c2ce'],
    [{ preset: 'text', vocabulary: 5 }, 'ebed3e604887'],
  ])('of %j are those of release 0.2.0', async (architecture, digest) => {
    const weights = JSON.stringify(await firstWeights(architecture));
    expect(createHash('sha256').update(weights).digest('hex').slice(0, 12)).toBe(digest);
  });

  it('follow the seed of an initializer, and its limits', async () => {
    const kernel_initializer = layer('RandomUniform', { seed: 0, minval: 0, maxval: 0.1 });
    const layers = [layer('Dense', { units: 3, kernel_initializer })];
    const [kernel] = await firstWeights({ layers }, 1);
    expect((await firstWeights({ layers }, 2))[0]).toEqual(kernel);
    expect(Math.min(...kernel!)).toBeGreaterThanOrEqual(0);
  });

  it('of an LSTM have an orthogonal recurrent kernel, and a forget gate that is open', async () => {
    const [, recurrent = [], bias] = await firstWeights({ layers: [series, layer('LSTM', { units: 2 }), out] });
    const dot = (a: number, b: number) =>
      recurrent.slice(a, a + 8).reduce((sum, x, i) => sum + x * recurrent[b + i]!, 0);
    expect([dot(0, 0), dot(0, 8), dot(8, 8)]).toEqual([1, 0, 1].map((value) => expect.closeTo(value, 5)));
    expect(bias).toEqual([0, 0, 1, 1, 0, 0, 0, 0]);
  });
});

describe('dropout', () => {
  it.each([
    [layer('Dropout', { rate: 0.5, seed: 1 }), layer('Flatten')],
    [layer('SpatialDropout1D', { rate: 0.5, seed: 1 }), layer('Flatten')],
    [layer('GRU', { units: 4, dropout: 0.5, seed: 1 }), layer('Activation')],
    [layer('LSTM', { units: 4, recurrent_dropout: 0.5, seed: 1 }), layer('Activation')],
  ])('of %j differs from step to step, and is off in predictions', async (...layers) => {
    const { core } = await wasm();
    const model = await built({ layers: [series, ...layers, out] });
    const run = (training: boolean) =>
      core.tidy(() => [...(model.apply(core.ones([8, 64]), { training }) as Tensor).dataSync()]);
    expect(run(true)).not.toEqual(run(true));
    expect(run(false)).toEqual(run(false));
    model.dispose();
  });
});

describe('a learner', () => {
  const learner = (architecture: object) =>
    engine({ spec: digitsSpec({ architecture: { preset: undefined, ...architecture } }) });

  it('trains a GRU that reads digits row by row', async () => {
    const layers = [
      layer('InputLayer', { batch_shape: [null, 8, 8] }),
      layer('GRU', { units: 16 }),
      layer('Dense', { units: 10, activation: 'softmax' }),
    ];
    const one = await learner({ keras: JSON.stringify({ class_name: 'Sequential', config: { layers } }) });
    const { loss } = one.evaluate();
    for (let i = 0; i < 2; i++) one.update();
    expect(one.evaluate().loss).toBeLessThan(loss - 0.02);
    one.dispose();
  });

  it('reports the arguments that it ignores', async () => {
    const one = await learner({ layers: [layer('Dense', { units: 10, regulariser: 'l2' })] });
    expect(one.input.notes).toEqual([
      'In the architecture, layer 0 (Dense) has the unknown argument "regulariser". It is ignored.',
    ]);
    one.dispose();
  });
});
