import { expect, it } from 'vitest';
import { describeModel } from '../../../../../src/ml/learning/model/description.ts';
import { layersModelOf } from '../../../../../src/ml/learning/model/layers-model.ts';
import { InferenceModel } from '../../../../../src/ml/learning/runtime/inference-model.ts';
import { digitsSpec, engine, wasm } from '../fleet.ts';

it('the files of `murmur pull` can be trained further with data.scale: "1", since they scale the input themselves', async () => {
  const before = digitsSpec();
  const learner = await engine({ spec: before });
  for (let i = 0; i < 20; i++) learner.update();
  const { topology, scaling } = layersModelOf(describeModel(before, learner.input));
  const tensors = [...learner.snapshot().tensors, ...scaling];
  const weights = tensors.map(({ name, shape }) => ({ name, shape, dtype: 'float32' }));
  const json = { format: 'layers-model', modelTopology: topology, weightsManifest: [{ paths: ['group1'], weights }] };
  const start = {
    json: Buffer.from(JSON.stringify(json)),
    weights: Buffer.concat(tensors.map(({ data }) => Buffer.from(data.buffer, data.byteOffset, data.byteLength))),
  };
  const from = { url: 'https://example.test/model.json', sha256: 'a'.repeat(64) };
  const spec = digitsSpec({ architecture: { preset: undefined, from }, data: { scale: '1' } });
  const next = await engine({ spec, start });
  const rows = [Array.from({ length: 64 }, (_, i) => i % 17)];
  next.predict(rows)[0]?.forEach((probability, i) => {
    expect(probability).toBeCloseTo(learner.predict(rows)[0]?.[i] ?? Number.NaN, 5);
  });
  for (let i = 0; i < 20; i++) next.update();
  expect(next.evaluate().accuracy).toBeGreaterThanOrEqual(learner.evaluate().accuracy - 0.05);
  // Its versions answer without the files that it started from.
  const served = await InferenceModel.create(await wasm(), 'digits', describeModel(spec, next.input));
  served.write(next.snapshot().tensors);
  expect(served.predict(Float32Array.from(rows.flat()))).toEqual([
    next.predict(rows)[0]?.map((p) => expect.closeTo(p, 5)),
  ]);
  for (const one of [learner, next, served]) one.dispose();
});
