import { describe, expect, it, onTestFinished } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { InferenceEngine } from '../../../../../src/ml/inference/layers/inference-engine.ts';
import type { CompiledModel } from '../../../../../src/ml/learning/runtime/compiled-model.ts';
import { outsideWasm } from '../../../../../src/ml/learning/runtime/tensorflow/backend.ts';
import { TensorFlowAdam } from '../../../../../src/ml/learning/runtime/tensorflow/tensorflow-adam.ts';
import { COLUMNS, SAMPLES, type Sample } from '../../../../exact/architectures.ts';
import { compile, descriptionOf, featuresOf, tensorsOf, train, weightsOf } from '../../../../exact/layers.ts';
import { wasm } from '../fleet.ts';

const sampleOf = (name: string): Sample => SAMPLES[name]!;

async function modelOf(name: string): Promise<CompiledModel> {
  const model = await compile(await wasm(), sampleOf(name));
  onTestFinished(() => model.dispose());
  return model;
}

const bitsOf = (model: CompiledModel): string =>
  Buffer.concat([new Uint8Array(weightsOf(model).buffer), model.state()]).toString('hex');

describe('an exact step', () => {
  const names = Object.keys(SAMPLES);

  it.each(names)('of %s depends only on weights, state and seed', async (name) => {
    const [model, other, sample] = [await modelOf(name), await modelOf(name), sampleOf(name)];
    train(model, sample, 1);
    model.followMerge(weightsOf(model), weightsOf(other), 0.5, 1);
    for (const age of [7, 8]) train(other, sample, age);
    other.write(weightsOf(model));
    // Bytes from the network are not aligned.
    expect(other.restore(Uint8Array.from([0, ...model.state()]).subarray(1))).toBe(true);
    for (const one of [model, other]) train(one, sample, 2);
    expect(bitsOf(other)).toBe(bitsOf(model));
  });

  it.each(['simd mlp', 'simd cnn'])(
    'of %s is the same after an evaluation with the fastest arithmetic',
    async (name) => {
      const [model, other, sample] = [await modelOf(name), await modelOf(name), sampleOf(name)];
      const features = featuresOf(sample, seeded(1), 3);
      other.write(weightsOf(model));
      const exact = other.logits(features);
      expect([...model.logits(features, 'fastest')]).toEqual([...exact].map((logit) => expect.closeTo(logit, 4)));
      for (const one of [model, other]) train(one, sample, 1);
      expect(bitsOf(model)).toBe(bitsOf(other));
    },
  );

  it('drops other units with another seed', async () => {
    const model = await modelOf('regularizers');
    const [start, features] = [weightsOf(model), featuresOf(sampleOf('regularizers'), seeded(1), 3)];
    const losses = [1, 2].map((seed) => {
      model.write(start);
      model.reseed(seed);
      return model.step(features, Int32Array.of(1, 2, 3), 1);
    });
    expect(losses[0]).not.toBe(losses[1]);
  });

  it.each([1, 3])('of %i rows diverges if a number leaves the range', async (rows) => {
    const model = await modelOf('branches');
    const features = new Float32Array(rows * COLUMNS).fill(-2e15, 5, 6);
    expect(model.step(features, new Int32Array(rows), 1)).toBeNaN();
    expect(model.read(new Float32Array(model.layout.size))).toBe(false);
  });

  it('is not promised on another backend', async () => {
    const model = await compile({ ...(await wasm()), name: 'tensorflow' }, sampleOf('simd mlp'));
    model.dispose();
    expect(model.inexact).toMatch(/backend tensorflow does not compute this model exactly/);
    expect((await modelOf('text')).inexact).toBeUndefined();
  });
});

describe('the state of an optimizer', () => {
  const last = (value: number) => (view: DataView) => view.setFloat32(view.byteLength - 4, value, true);
  const first = (value: number) => (view: DataView) => view.setFloat64(0, value, true);

  it.each(['simd mlp', 'simd regression', 'branches', 'text'])(
    'of %s is written to and read from any offset',
    async (name) => {
      const model = await modelOf(name);
      train(model, sampleOf(name), 1);
      const state = Buffer.from(model.state());
      for (const offset of [4, 8]) {
        const into = new Uint8Array(offset + state.length).fill(255).subarray(offset);
        model.state(into);
        expect(model.restore(into)).toBe(true);
        into.fill(0);
        expect(state.equals(model.state())).toBe(true);
      }
    },
  );

  it.each([
    ['simd mlp', [last(Number.NaN)]],
    ['branches', [last(Number.POSITIVE_INFINITY)]],
    ['simd regression', [last(Number.NaN), last(-1), first(-1), first(0.5)]],
    ['text', [last(Number.NaN), last(-1), first(1), first(Number.NaN)]],
    ['simd logistic', []],
  ])('of %s is refused with a wrong size or an impossible value', async (name, changes) => {
    const model = await modelOf(name);
    const initial = model.state();
    train(model, sampleOf(name), 1);
    const before = bitsOf(model);
    const damaged = changes.map((change) => {
      const state = initial.slice();
      change(new DataView(state.buffer));
      return state;
    });
    for (const state of [...damaged, new Uint8Array(initial.length + 4)]) expect(model.restore(state)).toBe(false);
    expect(bitsOf(model)).toBe(before);
  });
});

it('Adam has the bits of the optimizer of TensorFlow.js', async () => {
  const backend = await wasm();
  const { core } = backend;
  const [ours, theirs] = [core.variable(core.zeros([9])), core.variable(core.zeros([9]))];
  const [adam, original, random] = [new TensorFlowAdam(backend, [ours]), core.train.adam(0.01), seeded(1)];
  onTestFinished(() => {
    for (const one of [ours, theirs, adam, original]) one.dispose();
  });
  for (let step = 0; step < 20; step++) {
    core.tidy(() => {
      const gradient = core.tensor(Float32Array.from({ length: 9 }, () => random() - 0.5));
      adam.step({ [ours.name]: gradient }, 0.01);
      original.applyGradients([{ name: theirs.name, tensor: gradient }]);
    });
  }
  expect(ours.dataSync()).toEqual(theirs.dataSync());
});

describe('an exact answer', () => {
  async function loaded(name: string) {
    const model = await modelOf(name);
    const weights = {
      kind: 'load',
      name,
      description: descriptionOf(sampleOf(name)),
      tensors: tensorsOf(model),
    } as const;
    const predict = (rows: number, isExact = true) =>
      ({ kind: 'predict', id: 0, features: featuresOf(sampleOf(name), seeded(rows), rows), isExact }) as const;
    const engine = new InferenceEngine(await wasm());
    await engine.run([{ ...weights, id: 0, isExact: true }]);
    return { engine, weights, predict };
  }

  it.each(['simd mlp', 'branches'])(
    'of %s is the same among other requests, and beside another backend',
    async (name) => {
      const { engine, weights, predict } = await loaded(name);
      const [alone] = await engine.run([predict(2)]);
      expect(alone?.predictions).toHaveLength(2);
      const backend = await wasm();
      const [, usual, among] = await outsideWasm(backend, async () => {
        const other = new InferenceEngine({ ...backend, name: 'cpu' });
        await other.run([{ ...weights, id: 0 }]);
        const results = await other.run([predict(5), predict(2, false), predict(2)]);
        expect(backend.core.getBackend()).toBe('cpu');
        return results;
      });
      expect(among).toEqual(alone);
      expect(usual?.predictions?.flat()).toEqual(alone?.predictions?.flat().map((x) => expect.closeTo(x!, 5)));
    },
  );

  it('ends at the first row that leaves the range', async () => {
    const { engine, predict } = await loaded('branches');
    const request = predict(3);
    request.features[COLUMNS] = 1e16;
    const [result, other] = await engine.run([request, predict(1)]);
    expect(result?.predictions?.map(Array.isArray)).toEqual([true, false, false]);
    expect(other?.predictions?.map(Array.isArray)).toEqual([true]);
  });
});
