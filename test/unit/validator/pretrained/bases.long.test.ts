import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { shardRange } from '../../../../src/network/chunks/index.ts';
import { keyOf } from '../../../../src/validator/pretrained/pretrained-model.ts';
import { patient } from '../../../time-limits.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { eventually, Flock } from '../flock.ts';
import { BERT, baseOf, embedder, pinOf, reported } from './stage.ts';

const WEIGHTS = 'model.safetensors';
const weights = await readFile(path.join(BERT, WEIGHTS));
const timeout = patient(240_000);

const holds = (flock: Flock, name: string, chunks: number) =>
  eventually(`${name} to hold ${chunks} chunks`, 60, async () =>
    ((await flock.status(name)).held[0]?.have ?? 0) === chunks ? true : undefined,
  );
const get = async (flock: Flock, name: string, route: string) =>
  (await fetch(`${flock.birds.get(name)!.running.url}${route}`)).text();

test('one download reaches all, and survives the hub, a volume and damage', async () => {
  await using hub = await MockHub.start({ 'test/bert': BERT });
  await using flock = await Flock.make();
  const birds = [await flock.hatch('flock-0'), await flock.hatch('flock-1'), await flock.hatch('flock-2')];
  const members = birds.map(({ member }) => member);
  const model = embedder({ hub: 'test/bert', endpoint: hub.url });
  await flock.charter(members, [model]);
  for (const bird of birds) await flock.start(bird);
  const pin = await pinOf(flock, 'flock-0');
  expect(pin).toMatchObject({ commit: hub.commit('test/bert'), license: 'apache-2.0' });
  for (const { name } of birds) expect(await pinOf(flock, name)).toEqual(pin);
  expect(hub.weightBytes).toBe(0);

  const [first, second, third] = [birds[0]!, birds[1]!, birds[2]!];
  const weightsOf = ({ folder }: typeof first) => path.join(folder, 'state/bases', keyOf(pin), 'files', WEIGHTS);
  // Connections to the hub break, and are resumed.
  hub.faults = { cutsAfter: 10_000 };
  await flock.charter(members, [{ ...model, pin }]);
  const base = await baseOf(flock, second.name);
  expect(await baseOf(flock, third.name)).toEqual(base);
  expect(await get(flock, third.name, '/metrics')).toMatch(/pretrained_download_bytes_total{source="peers"} [1-9]/);

  // Each keeps all chunks, whichever shard it has.
  const placements = [first, second, third].map(({ member }, index) => ({
    model: model.uid,
    index,
    of: 3,
    holders: [member.peerId],
  }));
  await flock.charter(members, [{ ...model, pin, base }], placements);
  expect(await baseOf(flock, first.name)).toEqual(base);
  expect(hub.weightBytes).toBe(weights.length);
  for (const { name } of birds) await holds(flock, name, base.chunks);
  const found = async () => JSON.parse(await get(flock, first.name, '/v1/models?q=test/bert')).models[0];
  await expect
    .poll(found, { timeout })
    .toMatchObject({ name: model.name, base: { cid: base.cid }, holders: { validators: 3 } });

  // The only holder of a shard loses its volume.
  hub.faults = { status: 503 };
  await flock.stop(second.name);
  await rm(path.join(second.folder, 'state'), { recursive: true });
  await flock.start(second);
  expect(await baseOf(flock, second.name)).toEqual(base);
  expect((await readFile(weightsOf(second))).equals(weights)).toBe(true);

  const damaged = Buffer.from(weights).fill(7, 5000, 5100);
  await writeFile(weightsOf(third), damaged, { flag: 'r+' });
  await eventually('the repair', 90, async () =>
    (await readFile(weightsOf(third))).equals(weights) ? true : undefined,
  );
  await baseOf(flock, third.name);

  for (const { name } of birds) await flock.stop(name);
  const requests = hub.requests.length;
  await flock.start(third);
  expect(await baseOf(flock, third.name)).toEqual(base);
  expect(hub.requests).toHaveLength(requests);
});

test('a validator says what it lacks, goes on when it is there, and shares and deletes files', {
  timeout,
}, async () => {
  await using hub = await MockHub.start({ 'test/bert': { folder: BERT, token: 'hf_secret' }, 'test/copy': BERT });
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const { name, member, folder } = bird;
  const gated = embedder({ hub: 'test/bert', endpoint: hub.url, tokenSecretRef: { name: 'hub' } });
  await flock.charter([member], [gated]);
  await flock.start(bird);
  const denied = await reported(flock, name, ({ problem }) => problem);
  expect(denied).toMatchObject({ reason: 'HubAccessDenied', message: expect.stringContaining('tokenSecretRef') });
  await mkdir(path.join(folder, 'mounts/secret/hub'), { recursive: true });
  await writeFile(path.join(folder, 'mounts/secret/hub/token'), 'hf_secret\n');
  const pin = await pinOf(flock, name);

  const models = [gated, embedder({ hub: 'test/copy', endpoint: hub.url }, 2)].map((model) => ({ ...model, pin }));
  await flock.charter([{ ...member, storage: 2 * weights.length }], models);
  const full = await reported(flock, name, ({ problem }) => problem);
  expect(full).toMatchObject({
    reason: 'VolumeFull',
    message: expect.stringMatching(/storage\.size .* at least 64Mi/),
  });
  expect(hub.weightBytes).toBe(0);
  await flock.charter([member], models);
  expect(await baseOf(flock, name, 1)).toEqual(await baseOf(flock, name));
  expect(hub.weightBytes).toBe(weights.length);
  await expect.poll(() => readdir(path.join(folder, 'state/bases'))).toEqual([keyOf(pin)]);
  await expect
    .poll(() => get(flock, name, '/metrics'))
    .toMatch(/murmuration_pretrained_bytes{model="embedder-2"} [1-9]/);

  await flock.charter([member], []);
  await holds(flock, name, 0);
  await eventually('the folder and the chunks to go', 30, async () => {
    const isEmpty = /^murmuration_chunks_bytes 0$/m.test(await get(flock, name, '/metrics'));
    return isEmpty && !existsSync(path.join(folder, 'state/bases', keyOf(pin))) ? true : undefined;
  });
});

test('a validator whose claim is empty gets the pinned files from its peers', async () => {
  await using flock = await Flock.make();
  const birds = [await flock.hatch('flock-0'), await flock.hatch('flock-1')];
  const members = birds.map(({ member }) => member);
  await cp(BERT, path.join(birds[0]!.folder, 'mounts/claim/models/bert'), { recursive: true });
  const model = embedder({ claim: { claimName: 'models', path: 'bert' } });
  await flock.charter(members, [model]);
  for (const bird of birds) await flock.start(bird);
  expect((await reported(flock, 'flock-1', ({ problem }) => problem)).reason).toBe('PretrainedNotFound');
  const pin = await pinOf(flock, 'flock-0');
  const small = [members[0]!, { ...members[1]!, storage: 5 * weights.length }];
  await flock.charter(small, [{ ...model, pin }]);
  const base = await baseOf(flock, 'flock-0');

  // Without room for the files, it still holds its shard.
  const shard = { model: model.uid, index: 1, of: 2, holders: [members[1]!.peerId] };
  await flock.charter(small, [{ ...model, pin, base }], [shard]);
  await holds(flock, 'flock-1', base.chunks - shardRange(base.chunks, 1, 2, base.layerStarts)[0]);
  await expect.poll(async () => (await flock.status('flock-1')).models[0].problem?.reason).toBe('VolumeFull');
  await flock.charter(members, [{ ...model, pin, base }], [shard]);
  expect(await baseOf(flock, 'flock-1')).toEqual(base);
  await expect.poll(async () => (await flock.status('flock-1')).models[0].problem).toBeUndefined();
});

test('a claim is hashed again when its pin is withdrawn, and files that cannot be used are reported', {
  timeout,
}, async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const claim = path.join(bird.folder, 'mounts/claim/models');
  await cp(BERT, claim, { recursive: true });
  const model = embedder({ claim: { claimName: 'models' } });
  await flock.charter([bird.member], [model]);
  await flock.start(bird);
  const pin = await pinOf(flock, bird.name);
  await flock.charter([bird.member], [{ ...model, pin }]);
  await baseOf(flock, bird.name);
  await writeFile(path.join(claim, 'tokenizer.json'), '{}');
  await flock.charter([bird.member], [model]);
  expect(keyOf(await pinOf(flock, bird.name))).not.toBe(keyOf(pin));
  expect((await reported(flock, bird.name, ({ problem }) => problem)).message).toContain('tokenizer.json');
});
