import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ChunkStore, cidOf, DAG_CBOR, decodeManifest } from '../../../../src/chunks/index.ts';
import { realDisk } from '../../../../src/disk/index.ts';
import {
  type BaseLayout,
  encodeBase,
  extentsOf,
  type KnownBase,
  layoutOfManifest,
  versionOf,
} from '../../../../src/downloads/base-format.ts';
import { claimSource, encodeSafetensors } from '../../../../src/pretrained/index.ts';
import { BaseFolder } from '../../../../src/validator/pretrained/base-folder.ts';
import { fillFromPeers, fillFromSource } from '../../../../src/validator/pretrained/fill-folder.ts';
import { StoredBase } from '../../../../src/validator/pretrained/stored-base.ts';
import { Volume } from '../../../../src/validator/volume/volume.ts';
import { realWorld } from '../../../../src/validator/world.ts';
import { Hub } from '../../chunks/swarm/hub.ts';
import { folder, silent } from '../fixtures.ts';
import { eventually } from '../flock.ts';

const signal = new AbortController().signal;
const NAMES = ['pooler.weight', 'layer.10.w', 'layer.2.w', 'layer.2.b', 'embeddings.weight'];
const WEIGHTS = encodeSafetensors(
  NAMES.map((name, n) => ({ name, shape: [700], data: Float32Array.from({ length: 700 }, (_, i) => n * 1000 + i) })),
);

/** A seeder that has built the base from a claim, and a validator without anything. */
async function stage(weights = WEIGHTS) {
  const claim = await folder();
  await writeFile(path.join(claim, 'config.json'), '{"model_type":"bert"}');
  await writeFile(path.join(claim, 'tokenizer_config.json'), '');
  await writeFile(path.join(claim, 'model.safetensors'), weights);
  const source = claimSource(claim, { claimName: 'models' });
  const pin = await source.pin({ signal });
  const hub = new Hub();
  const join = async (name: string) => {
    const store = await ChunkStore.open(await folder());
    const ignore = () => undefined;
    return {
      ...hub.join(name, store),
      ...{ store, folder: new BaseFolder(await folder(), pin, realDisk), sources: () => ['seeder'] },
      ...{ saved: undefined, signal, protect: ignore, reserve: ignore, onProgress: ignore },
    };
  };
  const [seeder, empty] = [await join('seeder'), await join('empty')];
  const base = await fillFromSource(source, seeder);
  seeder.holdings.follow(base.cid, base.manifest);
  /** Another version on the seeder. */
  const forge = async (layout: BaseLayout, change: (chunk: Uint8Array, index: number) => void = () => undefined) => {
    const chunks = [];
    for (const [index, extents] of extentsOf(layout).entries()) {
      const bytes = await seeder.folder.read(extents);
      change(bytes, index);
      chunks.push(await seeder.store.put(bytes));
    }
    const block = encodeBase(layout, chunks);
    seeder.holdings.follow(await seeder.store.put(block, DAG_CBOR), decodeManifest(block));
    return cidOf(block, DAG_CBOR);
  };
  const file = path.join(empty.folder.files, 'model.safetensors');
  const isRebuilt = async () => (await readFile(file)).equals(WEIGHTS);
  return { pin, base, seeder, empty, forge, file, isRebuilt };
}

describe('a base version', () => {
  it('has the layers in order, each from the start of a chunk, and a CID that never changes', async () => {
    const { base } = await stage();
    expect(base.manifest.tensors.map(({ name }) => name.replace('model.safetensors:', ''))).toEqual([
      ...['config.json', 'model.safetensors', 'embeddings.weight', 'tokenizer_config.json'],
      ...[':padding:2', 'layer.2.w', 'layer.2.b', ':padding:10', 'layer.10.w', 'pooler.weight'],
    ]);
    expect(versionOf(base)).toEqual({
      cid: 'bafyreigipiu2mf26wzita2ac2hznnuihrggawsxfkjvntnysdbf4f24vpi',
      bytes: 3 * 4096 + 5600,
      chunks: 5,
      layerStarts: [1, 3],
    });
  });

  it('has zeros as padding, also in memory that was used before', async () => {
    const { base, seeder } = await stage();
    const [extents] = extentsOf(base.layout);
    const chunk = await seeder.folder.read(extents!, new Uint8Array(8192).fill(7));
    expect(cidOf(chunk)).toEqual(base.manifest.chunks[0]);
  });

  it('is not built from a file with a lying header', async () => {
    await expect(stage(WEIGHTS.subarray(0, -4))).rejects.toMatchObject({ reason: 'PretrainedMalformed' });
  });

  it('gives a peer the same files', async () => {
    const { base, empty, isRebuilt } = await stage();
    expect(versionOf((await fillFromPeers(base.cid, empty))!)).toEqual(versionOf(base));
    expect(await isRebuilt()).toBe(true);
  });

  it('repairs a folder by fetching only the damaged chunk', async () => {
    const { base, seeder, empty, file, isRebuilt } = await stage();
    await fillFromPeers(base.cid, empty);
    for (const chunk of base.manifest.chunks) await empty.store.delete(chunk);
    await writeFile(file, Buffer.from(WEIGHTS).fill(1, 20, 30));
    const before = seeder.swarm.traffic.sentBytes;
    await fillFromPeers(base.cid, { ...empty, saved: base });
    expect([await isRebuilt(), seeder.swarm.traffic.sentBytes - before]).toEqual([true, 4096]);
  });

  it.each([
    ['other weights', {}, (chunk: Uint8Array, index: number) => index === 1 && chunk.fill(9, 0, 4)],
    ['bytes in its padding', {}, (chunk: Uint8Array, index: number) => index === 0 && chunk.fill(9, -1)],
    ['other starts of layers', { layerStarts: [1, 2] }, undefined],
  ])('is refused with %s', async (_what, layout, change) => {
    const { base, empty, forge } = await stage();
    expect(await fillFromPeers(await forge({ ...base.layout, ...layout }, change), empty)).toBeUndefined();
  });

  it('is refused by its manifest if that names another file', async () => {
    const { base, pin } = await stage();
    const tensors = base.manifest.tensors.map((one, i) => (i === 0 ? { ...one, name: '../key' } : one));
    expect(layoutOfManifest({ ...base.manifest, tensors } as KnownBase['manifest'], pin)).toBeUndefined();
  });
});

it('passes over a peer that offers a wrong base, and repairs files that are deleted', async () => {
  const { base, empty, forge, file, isRebuilt } = await stage();
  const wrong = await forge(base.layout, (chunk) => chunk.fill(9, 0, 4));
  const offers = { liar: wrong.toString(), seeder: base.cid.toString() } as Record<string, string>;
  const seen: (string | undefined)[] = [];
  const stored: StoredBase = new StoredBase({
    ...empty,
    key: 'key',
    cache: await folder(),
    peers: empty.sources,
    origins: () => [],
    named: () => undefined,
    fleet: () => ({
      self: 'empty',
      validators: ['liar', 'seeder'],
      reportsOf: (peer) => [{ pretrained: { base: { ...versionOf(base), cid: offers[peer]! } } }],
      uptime: 0,
    }),
    onReceived: () => undefined,
    volume: await Volume.open(await folder(), realDisk, empty.store),
    onChange: () => seen.push(stored.verified?.cid.toString()),
    world: { ...realWorld, sleep: (_ms, until) => realWorld.sleep(10, until) },
    log: silent,
  });
  const stop = new AbortController();
  const running = stored.run(stop.signal);
  onTestFinished(() => {
    stop.abort();
    return running;
  });
  await eventually('the files', 10, async () => seen[0]);
  await rm(file);
  await eventually('their repair', 10, async () => seen[2]);
  expect([seen, await isRebuilt()]).toEqual([[offers.seeder, undefined, offers.seeder], true]);
});
