import { cp, mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PNG } from 'pngjs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { encodeAccusation, RECEIPT_HEADER, receiptInHeader } from '../../../../src/network/audit/index.ts';
// Loaded here, so that no test spends its time limit on them.
import '../../../../src/cli/commands/pull.ts';
import '../../../../src/client/pull/pull-base.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { jsonLines, modelFolder, TEXTS } from '../../ml/learning/lora/engines.ts';
import { eventually, Flock } from '../../validator/flock.ts';
import { FakeCluster } from './fake-cluster.ts';

const from = (path: string, lora?: object) => ({ pretrained: { claim: { claimName: 'files', path }, lora } });
const source = (path: string) => ({ claim: { claimName: 'files', path } });
const quick = { learning: { waitMilliseconds: 200 }, versions: { minimumVoters: 1, everyAge: 10 } };
const calm = { learning: { waitMilliseconds: 3_600_000 }, versions: { everyAge: 1_000_000 } };
const split = { testRows: 8 };
const SPECS = {
  bert: { task: 'embedding', architecture: from('bert') },
  vit: { task: 'embedding', architecture: from('vit') },
  helper: {
    task: 'generation',
    architecture: from('llama', { rank: 2 }),
    data: { source: source('rows.jsonl'), split },
    serving: { version: 'best' },
    ...quick,
  },
  tickets: {
    architecture: from('bert'),
    data: { source: source('rows.csv'), text: ['text'], label: 'team', split },
    ...quick,
  },
};

let flock: Flock;
let cluster: FakeCluster;
let models: readonly CharterModel[];

const murmurJson = async (...words: string[]) => {
  const { code, out, err } = await cluster.murmur(...words, '-o', 'json');
  expect(code, err).toBe(0);
  return JSON.parse(out);
};
/** Waits until the validator's status of a model has a value at this path. */
const reported = ({ uid, name }: CharterModel, ...path: string[]) =>
  eventually(`${path.at(-1)} of ${name}`, 120, async () => {
    const model = (await flock.status('flock-0')).models.find((one: CharterModel) => one.uid === uid);
    expect(model?.problem).toBeUndefined();
    return path.reduce((value, key) => value?.[key], model);
  });

/** One validator. The test pins what it reports, as the operator would. */
beforeAll(async () => {
  flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const files = join(bird.folder, 'mounts/claim/files');
  for (const name of ['bert', 'vit', 'llama']) await cp(modelFolder(name), join(files, name), { recursive: true });
  await writeFile(join(files, 'rows.jsonl'), jsonLines(TEXTS));
  const rows = Array.from({ length: 60 }, (_, i) => (i % 2 === 0 ? `the card ${i},cards` : `a loan ${i},loans`));
  await writeFile(join(files, 'rows.csv'), `text,team\n${rows.join('\n')}\n`);
  models = Object.entries(SPECS).map(([name, spec], i) => ({
    ...{ name, uid: `b8a7c0de-0000-4000-8000-00000000020${i}`, generation: 1, probeSeed: 7 },
    spec: ModelSpec.parse({ network: 'default', ...spec }),
  }));
  const placements = models.map(({ uid }) => ({ model: uid, index: 0, of: 1, holders: [bird.member.peerId] }));
  await flock.charter([bird.member], models, placements);
  await flock.start(bird);
  models = await Promise.all(
    models.map(async (model) => ({ ...model, pin: await reported(model, 'pretrained', 'pin') })),
  );
  await flock.charter([bird.member], models, placements);
  models = await Promise.all(
    models.map(async (model) => ({ ...model, base: await reported(model, 'pretrained', 'base') })),
  );
  await flock.charter([bird.member], models, placements);
  cluster = await FakeCluster.start({
    pods: () => new Map([...flock.birds].map(([name, { running }]) => [name, running])),
    models: () => models,
    charter: flock.charterFile,
    authority: flock.authority,
  });
  await Promise.all(models.filter(({ spec }) => spec.data).map((model) => reported(model, 'certified')));
  // Training stops, so that no version is replaced while it is pulled.
  models = models.map((model) => {
    const spec = { network: 'default', ...SPECS[model.name as keyof typeof SPECS], ...calm };
    return model.spec.data ? { ...model, generation: 2, spec: ModelSpec.parse(spec) } : model;
  });
  await flock.charter([bird.member], models, placements);
  for (const model of models.filter(({ spec }) => spec.data))
    await eventually(`${model.name} to be loaded again`, 120, async () => {
      return (await reported(model, 'startedFrom')) !== 'scratch' || undefined;
    });
});

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  await flock?.[Symbol.asyncDispose]();
});

it('finds a Model without data, pulls its files, and continues an interrupted pull', async () => {
  const { base, pin } = models[0]!;
  const found = await murmurJson('search', 'embedding', 'bert');
  expect(found.models).toMatchObject([{ name: 'bert', base: { cid: base!.cid } }]);
  expect((await cluster.murmur('search', 'embedding', 'bert')).out).toContain(found.models[0].base.short);
  expect(await murmurJson('pull', 'bert')).toMatchObject({ format: 'transformers', version: { cid: base!.cid } });
  const out = join(cluster.folder, 'bert');
  for (const { path } of pin!.files)
    expect((await readFile(join(out, path))).equals(await readFile(join(modelFolder('bert'), path))), path).toBe(true);
  await writeFile(join(out, 'config.json'), 'damaged');
  expect((await cluster.murmur('pull', 'bert')).err).toContain('config.json does not have the hash');
  await rename(out, `${out}.${base!.cid.slice(-12)}.part`);
  expect((await murmurJson('pull', 'bert')).alreadyHere).toBeGreaterThan(base!.chunks - 3);
  expect((await cluster.murmur('pull', 'bert', '--format', 'onnx')).err).toContain(
    'The format onnx cannot hold model bert',
  );
});

it('embeds the images of a folder', async () => {
  await mkdir(join(cluster.folder, 'photos'));
  await writeFile(join(cluster.folder, 'photos/black.png'), PNG.sync.write(new PNG({ width: 8, height: 8 })));
  const { embeddings, dimensions } = await murmurJson('embed', 'vit', '--file', 'photos');
  expect(embeddings).toMatchObject([{ file: 'black.png', embedding: { length: dimensions } }]);
});

it('chats with an adapted model, and pulls its adapter', async () => {
  expect(await murmurJson('chat', 'helper', 'Hello', '--max-tokens', '3', '--temperature', '0')).toMatchObject({
    usage: { promptTokens: expect.any(Number) },
    finishReason: expect.stringMatching(/length|stop/),
  });
  expect((await murmurJson('pull', 'helper')).format).toBe('peft');
  expect(await readdir(join(cluster.folder, 'helper'))).toEqual(
    expect.arrayContaining(['adapter_config.json', 'adapter_model.safetensors']),
  );
});

it('pulls a head that turns embeddings into the predictions of the fleet', async () => {
  const { version } = await murmurJson('pull', 'tickets', '--version', 'latest');
  const { predictions, classes } = await murmurJson(
    'predict',
    'tickets',
    '--text',
    'the card',
    '--version',
    version.cid,
  );
  const [{ embedding }] = (await murmurJson('embed', 'bert', 'the card')).embeddings as [{ embedding: number[] }];
  const file = await readFile(join(cluster.folder, 'tickets/head.safetensors'));
  const start = 8 + file.readUInt32LE(0);
  const header = JSON.parse(file.subarray(8, start).toString());
  const at = (name: string, i: number) => file.readFloatLE(start + header[name].data_offsets[0] + 4 * i);
  const length = Math.hypot(...embedding);
  const logit = (unit: number) =>
    embedding.reduce((sum, x, i) => sum + (x / length) * at('weight', unit * embedding.length + i), at('bias', unit));
  expect(classes).toEqual(['cards', 'loans']);
  expect(1 / (1 + Math.exp(logit(1) - logit(0)))).toBeCloseTo(predictions[0][0], 3);
});

it('computes the signed answer of a head again, also from pulled folders', async () => {
  const { version } = await murmurJson('pull', 'tickets', '--version', 'latest', '--out', 'head');
  const asked = ['predict', 'tickets', '--text', 'the card', '--version', version.cid];
  const { verified } = await murmurJson(...asked, '--save-receipts', 'receipts');
  await murmurJson('pull', 'tickets', '--format', 'transformers', '--out', 'base');
  const verify = (...folders: string[]) =>
    cluster.murmur('evidence', 'verify', verified.files[0], '--pulled', ...folders);
  expect((await verify('head', 'base')).err).toContain('gives the answer that was signed');
  expect((await verify('head')).err).toContain('murmur pull MODEL --format transformers');
});

it.each([
  ['completions', { model: 'helper', prompt: 'the', seed: 3, max_tokens: 6 }],
  ['embeddings', { model: 'bert', input: ['the card', 'a loan'] }],
])('computes signed %s again', async (route, request) => {
  const body = JSON.stringify(request);
  const url = `${flock.birds.get('flock-0')!.running.url}/v1/${route}`;
  const { headers } = await fetch(url, { method: 'POST', body, headers: { [RECEIPT_HEADER]: 'required' } });
  const receipt = receiptInHeader(headers.get(RECEIPT_HEADER)!)!;
  const file = encodeAccusation({ v: 1, reason: 'ForgedAnswer', receipt, input: Buffer.from(body) });
  await writeFile(join(cluster.folder, route), file);
  expect((await cluster.murmur('evidence', 'verify', route)).err).toContain('gives the answer that was signed');
});
