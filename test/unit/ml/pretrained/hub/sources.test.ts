import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../../src/lib/base/index.ts';
import { hubFetcher } from '../../../../../src/ml/downloads/index.ts';
import { claimSource, downloadFiles, type HubOptions, hubSource } from '../../../../../src/ml/pretrained/index.ts';
import { folder } from '../../../validator/fixtures.ts';
import { type HubFaults, MockHub } from '../mock-hub.ts';

const fetcher = hubFetcher();
afterAll(() => fetcher[Symbol.asyncDispose]());
const signal = new AbortController().signal;
const options = { signal };
const WEIGHTS = Buffer.from(Array.from({ length: 5000 }, (_, i) => i % 251));
const PLAIN = { 'config.json': '{"model_type":"bert"}', 'model.safetensors': WEIGHTS };
const indexOf = (...shards: string[]) => JSON.stringify({ weight_map: { ...shards } });

async function filesOf(files: Record<string, string | Buffer>): Promise<string> {
  const root = await folder();
  for (const [name, content] of Object.entries(files)) {
    await mkdir(path.dirname(path.join(root, name)), { recursive: true });
    await writeFile(path.join(root, name), content);
  }
  return root;
}

const sourceOf = (hub: MockHub, more: Partial<HubOptions> = {}) =>
  hubSource({
    repository: 'a/b',
    endpoint: hub.url,
    token: async () => undefined,
    fetch: fetcher.fetch,
    clock: systemClock,
    ...more,
  });

describe('the pin of a repository', () => {
  it('has the commit, the licence, and only the files that are read, from all pages', async () => {
    const files = await filesOf({
      'config.json': PLAIN['config.json'],
      'model.safetensors.index.json': indexOf('m-2.safetensors', 'm-1.safetensors', 'm-1.safetensors'),
      'modules.json': '[{"path":"pool","type":"sentence_transformers.models.Pooling"}]',
      ...{ 'm-1.safetensors': 'a', 'm-2.safetensors': 'b', 'pool/config.json': '{}', 'tokenizer.json': '' },
      ...{ 'pytorch_model.bin': 'x', 'modeling.py': 'x', 'onnx/config.json': 'x' },
    });
    await using hub = await MockHub.start({ 'a/b': { folder: files, license: 'mit' } });
    const pin = await sourceOf(hub).pin(options);
    expect(pin).toMatchObject({ commit: hub.commit('a/b'), license: 'mit' });
    expect(pin.files.map((file) => file.path).join(' ')).toBe(
      'config.json m-1.safetensors m-2.safetensors model.safetensors.index.json modules.json pool/config.json tokenizer.json',
    );
    expect(pin.files.at(-1)?.digest).toBe('gitsha1:e69de29bb2d1d6434b8b29ae775ad8c2e48c5391');
    expect(hub.weightBytes).toBe(0);
  });

  const { 'model.safetensors': _, ...config } = PLAIN;
  it.each([
    ['no safetensors', { ...config, 'pytorch_model.bin': 'x' }, 'PretrainedUnsupported'],
    ['no config.json', { 'model.safetensors': 'x' }, 'PretrainedNotFound'],
    ['a broken config.json', { ...PLAIN, 'config.json': '{' }, 'PretrainedMalformed'],
    [
      'a missing shard',
      { ...config, 'model.safetensors.index.json': indexOf('x.safetensors') },
      'PretrainedUnsupported',
    ],
    [
      'a shard outside',
      { ...config, 'model.safetensors.index.json': indexOf('../x.safetensors') },
      'PretrainedMalformed',
    ],
    ['a module outside', { ...PLAIN, 'modules.json': '[{"path":"..","type":"a.Pooling"}]' }, 'PretrainedMalformed'],
  ])('is refused with %s', async (_what, files, reason) => {
    await using hub = await MockHub.start({ 'a/b': await filesOf(files) });
    await expect(sourceOf(hub).pin(options)).rejects.toMatchObject({ reason });
  });

  it.each([
    [{}, {}, 'HubAccessDenied', /is gated.*put an access token/],
    [{ token: async () => 'hf_wrong' }, {}, 'HubAccessDenied', /token .* is valid/],
    [{ token: async () => 'hf_a\nb' }, {}, 'HubAccessDenied', /Store only the token/],
    [{ revision: 'v9' }, {}, 'PretrainedNotFound', /has no revision v9/],
    [{}, { status: 503 }, 'HubUnreachable', /status 503/],
    [{}, { status: 200 }, 'HubUnreachable', /not that of a hub/],
  ])('names the fix for %j and %j', async (more, faults, reason, message) => {
    await using hub = await MockHub.start({ 'a/b': { folder: await filesOf(PLAIN), token: 'hf_right' } });
    hub.faults = faults;
    const error = await sourceOf(hub, more)
      .pin(options)
      .catch((thrown) => thrown);
    expect(error).toMatchObject({ reason, message: expect.stringMatching(message) });
    expect(error.message).not.toContain('hf_');
  });
});

describe('a download', () => {
  async function stage(faults: HubFaults, more: Partial<HubOptions> = {}, partial?: Buffer) {
    const hub = await MockHub.start({ 'a/b': await filesOf(PLAIN) });
    const pin = await sourceOf(hub).pin(options);
    const places = { folder: await folder(), partial: await filesOf(partial ? { 'model.safetensors': partial } : {}) };
    hub.faults = faults;
    const run = () => downloadFiles(sourceOf(hub, more), pin, { ...places, signal, onProgress: () => undefined });
    const weights = async () => (await readFile(path.join(places.folder, 'model.safetensors'))).toString('hex');
    return { hub, pin, run, weights, ...places, [Symbol.asyncDispose]: () => hub[Symbol.asyncDispose]() };
  }

  it.each([
    ['resumes after a crash', {}, WEIGHTS.subarray(0, 2000), 3000],
    ['resumes through a proxy that ignores ranges', { ignoresRange: true }, WEIGHTS.subarray(0, 2000), 5000],
    ['starts again if the part from before is wrong', {}, Buffer.alloc(2000), 8000],
  ])('%s', async (_what, faults, partial, sent) => {
    await using staged = await stage(faults, {}, partial);
    await staged.run();
    await staged.run();
    expect(await staged.weights()).toBe(WEIGHTS.toString('hex'));
    expect(staged.hub.weightBytes).toBe(sent);
  });

  it('goes on when connections break', async () => {
    await using staged = await stage({ cutsAfter: 1500 });
    await staged.run();
    expect(await staged.weights()).toBe(WEIGHTS.toString('hex'));
  });

  it('sends the token to the hub, but not to where it is redirected', async () => {
    await using staged = await stage({}, { token: async () => 'hf_right' });
    staged.hub.requests.length = 0;
    await staged.run();
    const seen = new Set(staged.hub.requests.map(({ origin, authorization }) => `${origin} ${authorization}`));
    expect([...seen]).toEqual(['hub Bearer hf_right', 'cdn undefined']);
  });

  it.each([{ corrupts: true }, { appends: true }])('keeps no weights from a hub that %j', async (faults) => {
    await using staged = await stage(faults);
    await expect(staged.run()).rejects.toMatchObject({ reason: 'PretrainedDigestMismatch' });
    expect([await readdir(staged.folder), await readdir(staged.partial)]).toEqual([['config.json'], []]);
  });

  it('gives up on a silent hub', async () => {
    await using staged = await stage({ stallsAfter: 0 }, { stallMs: 100 });
    await expect(staged.run()).rejects.toThrow(/nothing came for 0.1 s/);
  });

  it('refuses a pin with a path out of the folder', async () => {
    await using staged = await stage({});
    staged.pin.files[0]!.path = '../config.json';
    await expect(staged.run()).rejects.toThrow(/not a plain path/);
  });
});

describe('a folder in a claim', () => {
  async function linkedTo(target: string) {
    const root = await filesOf({
      'claim/blobs/1': 'abc',
      'claim/snapshot/config.json': PLAIN['config.json'],
      other: 'x',
    });
    await symlink(target, path.join(root, 'claim/snapshot/model.safetensors'));
    return claimSource(path.join(root, 'claim'), { claimName: 'models', path: 'snapshot' });
  }

  it('may have links, as the cache of Hugging Face has', async () => {
    const { files } = await (await linkedTo('../blobs/1')).pin(options);
    expect(files[1]).toEqual({
      path: 'model.safetensors',
      bytes: 3,
      digest: expect.stringMatching(/^sha256:ba7816bf/),
    });
  });

  it('is not left by a link', async () => {
    const source = await linkedTo('../../other');
    await expect(source.pin(options)).rejects.toThrow(/leads out of the claim/);
    await expect(source.read({}, 'model.safetensors', 0, signal)[Symbol.asyncIterator]().next()).rejects.toThrow(
      /leads out/,
    );
  });
});
