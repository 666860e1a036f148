import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { withConnection } from '../../../../src/client/cluster/connection.ts';
import { pulledWeights } from '../../../../src/client/evidence/receipt-weights.ts';
import type { ClientIo } from '../../../../src/client/io.ts';
import { fetchChunks } from '../../../../src/client/pull/fetch-version.ts';
import { chooseFormat, type Format } from '../../../../src/client/pull/formats.ts';
import { choose, finishPull, targetFolder, verifyVersion } from '../../../../src/client/pull/pull-version.ts';
import { describedManifest } from '../../../../src/client/results/job-folder.ts';
import { encodeSafetensors } from '../../../../src/ml/pretrained/index.ts';
import { StoredModel } from './stored-model.ts';

const tensors = [
  { name: '0_dense/kernel', shape: [2, 2], data: Float32Array.of(1, -1, 0.5, 2) },
  { name: '0_dense/bias', shape: [2], data: Float32Array.of(0.25, -0.25) },
];
const architecture = { preset: 'logistic' } as const;
const scaling = { factor: [1, 1], offset: [0, 0] };
const description = { task: 'classification', architecture, classes: 2, columns: 2, scaling } as const;

let stored: StoredModel;
let io: ClientIo;
let cid: string;
beforeAll(async () => {
  stored = await StoredModel.start();
  await stored.setSpec({ data: { source: { builtin: 'spambase' }, classes: 2 }, architecture });
  cid = stored.store({ age: 200, tensors, description }).cid.toString();
  const { env, folder } = stored.cluster;
  io = { env, folder, now: Date.now, wait: async () => {}, note: () => {}, signal: new AbortController().signal };
});
afterAll(() => stored[Symbol.asyncDispose]());
beforeEach(() => {
  stored.cluster.meddle = (_pod, _path, answer) => answer;
});

const pull = (folder: string, format: Format = 'tfjs') =>
  withConnection({}, io, async (connection) => {
    const wanted = { model: 'digits', version: undefined, format, authority: undefined, release: '0' } as const;
    const options = { ...wanted, ...(await targetFolder(folder, io.folder)) };
    const context = { connection, io, signal: io.signal };
    const chosen = await choose(options, connection, io.signal);
    const version = await verifyVersion(options, chosen, context);
    return finishPull(options, { ...chosen, ...version, ...(await fetchChunks(options, version, context)) }, context);
  });

it('pulls a certified version, and reads its weights from the folder', async () => {
  expect((await pull('whole')).version.cid).toBe(cid);
  const { trained } = await pulledWeights(cid, ['whole'], io);
  expect(await trained?.tensors()).toEqual(tensors);
});

it('rejects a chunk that was changed on its way', async () => {
  stored.cluster.meddle = (_pod, path, { status, body }) => ({
    status,
    body: path.startsWith('/ipfs/') && !path.includes(cid) ? Buffer.alloc(body.length) : body,
  });
  await expect(pull('forged')).rejects.toMatchObject({ kind: 'failed', message: expect.stringContaining('CID') });
  expect(existsSync(join(io.folder, 'forged'))).toBe(false);
});

it('rejects a folder whose weights were changed', async () => {
  const { folder } = await pull('changed');
  await writeFile(join(folder, 'group1-shard1of1.bin'), 'xxxx', { flag: 'r+' });
  await expect(pulledWeights(cid, ['changed'], io)).rejects.toThrow('changed was changed or damaged.');
});

it('writes the weights of code as safetensors with their own names, and in no other format', async () => {
  const spec = ModelSpec.parse({ code: { runtime: 'torch' }, data: { partition: 'own' } });
  expect(() => chooseFormat('digits', spec, 'onnx')).toThrow('The format onnx cannot hold model digits');
  stored.store({ age: 300, tensors, description: { code: {} } });
  const { folder } = await pull('of-code', chooseFormat('digits', spec, undefined));
  expect(await readFile(join(folder, 'model.safetensors'))).toEqual(encodeSafetensors(tensors));
  expect(await readdir(folder)).not.toContain('schema.json');
  const block = await readFile(join(folder, 'manifest.cbor'));
  expect(() => describedManifest(cid, block)).toThrow('was trained by your own code, so no job');
});

it.each([
  ['model.safetensors', 'safetensors', 310, { code: {} }],
  ['model.onnx', 'onnx', 311, description],
  ['model.keras', 'keras', 312, description],
  ['model.json', 'tfjs', 313, description],
] as const)('writes a changed %s again, and keeps what it had', async (name, format, age, described) => {
  stored.store({ age, tensors, description: described });
  const { folder } = await pull(`twice-${format}`, format);
  const [file, names] = [join(folder, name), await readdir(folder)];
  const right = await readFile(file);
  expect(await pull(folder, format)).toMatchObject({ warnings: [] });
  expect(await readdir(folder)).toEqual(names);

  const changed = Buffer.concat([right.subarray(0, -4), Buffer.from('xxxx')]);
  await writeFile(file, changed);
  const { replaced, warnings } = await pull(folder, format);
  expect(await readFile(file)).toEqual(right);
  expect(await readFile(join(folder, replaced![0]!.keptAs))).toEqual(changed);
  expect(warnings).toEqual([expect.stringContaining(`${name} was damaged`)]);
});

it('puts the digest of the frozen tensors of code into the metadata of the file', async () => {
  const frozen = 'ab'.repeat(32);
  stored.store({ age: 320, tensors, description: { code: { frozen } } });
  const { folder } = await pull('of-adapter', 'safetensors');
  expect(await readFile(join(folder, 'model.safetensors'), 'latin1')).toContain(`"frozen":"${frozen}"`);
});
