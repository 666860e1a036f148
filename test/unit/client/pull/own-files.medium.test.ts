import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { withConnection } from '../../../../src/client/cluster/connection.ts';
import { fetchChunks } from '../../../../src/client/pull/fetch-version.ts';
import type { Format } from '../../../../src/client/pull/formats.ts';
import { choose, finishPull, targetFolder, verifyVersion } from '../../../../src/client/pull/pull-version.ts';
import { fakeIo } from '../../cli/fake-io.ts';
import { typed } from '../../cli/mapping-words.ts';
import { tensorFlow } from '../../cli/pull/tensorflow.ts';
import { StoredModel } from './stored-model.ts';

const architecture = { preset: 'logistic' } as const;
const columns = [
  { name: 'sex', kind: 'category', categories: ['female', 'male'] },
  { name: 'weight', kind: 'number' },
] as const;
const description = {
  ...({ task: 'regression', architecture, classes: 0, columns: 3, schema: { columns, label: 'dose' } } as const),
  scaling: { offset: [0, 0, 70], factor: [1, 1, 0.1] },
  targetScaling: { offset: 5, factor: 0.5 },
};
const tensors = [
  { name: '0_dense/kernel', shape: [3, 1], data: Float32Array.of(0, 1, 2) },
  { name: '0_dense/bias', shape: [1], data: Float32Array.of(0) },
];
const FLAGS = '--factor weight=0.5 --factor dose=0.001';

let stored: StoredModel;
beforeAll(async () => {
  stored = await StoredModel.start();
  await stored.setSpec({ task: 'regression', data: { source: { builtin: 'spambase' } }, architecture });
  stored.store({ age: 200, tensors, description });
});
afterAll(() => stored[Symbol.asyncDispose]());

function pull(folder: string, flags: string, format: Format = 'tfjs') {
  const io = fakeIo({ env: stored.cluster.env, folder: stored.cluster.folder });
  const mapping = typed(flags);
  return withConnection({}, io, async (connection) => {
    const wanted = { model: 'digits', version: undefined, format, authority: undefined, release: '0' };
    const options = {
      ...wanted,
      own: mapping && { validator: 'a', mapping },
      ...(await targetFolder(folder, io.folder)),
    };
    const context = { connection, io, signal: io.signal };
    const chosen = await choose(options, connection, io.signal);
    const version = await verifyVersion(options, chosen, context);
    return finishPull(options, { ...chosen, ...version, ...(await fetchChunks(options, version, context)) }, context);
  });
}

it("a pulled folder has a model for its owner's units beside the unchanged version", async () => {
  const [plain, own] = [await pull('plain', ''), await pull('own', FLAGS)];
  expect([own.version, own.ownMapping?.file]).toEqual([plain.version, 'own-model.json']);
  for (const name of (await readdir(plain.folder)).filter((one) => one !== 'murmuration.json'))
    expect(await readFile(join(own.folder, name))).toEqual(await readFile(join(plain.folder, name)));
  expect((await tensorFlow(own.folder)).predict([[0, 1, 80]])).toEqual([[expect.closeTo(11)]]);
  expect((await tensorFlow(own.folder, 'own-model.json')).predict([[0, 1, 160]])).toEqual([
    [expect.closeTo(11_000, 1)],
  ]);
  expect(await readFile(join(own.folder, 'own-model.json'), 'utf8')).not.toContain('topologySha256');
});

it('a further pull leaves no file of another mapping', async () => {
  const after = async (flags: string, format: Format) =>
    (await readdir((await pull('again', flags, format)).folder))
      .filter((name) => /^(own-model|mapping)/.test(name))
      .sort();
  await after(FLAGS, 'onnx');
  expect(await after(FLAGS, 'keras')).toEqual(['mapping.json', 'own-model.keras', 'own-model.onnx']);
  expect(await after('--factor weight=2', 'onnx')).toEqual(['mapping.json', 'own-model.onnx']);
  expect(await after('--map sex:M=male', 'onnx')).toEqual(['mapping.json']);
  expect(await after('', 'onnx')).toEqual([]);
});
