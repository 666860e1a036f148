import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { VolumeFullError } from '../../../../src/lib/disk/index.ts';
import {
  type BaseLayout,
  checkBase,
  encodeBase,
  extentsOf,
  type KnownBase,
  layoutOfFiles,
  layoutOfManifest,
  orderOfCheck,
  readBaseChunk,
  versionOf,
  type WantedLayers,
} from '../../../../src/ml/downloads/index.ts';
import { encodeSafetensors, filesBytes } from '../../../../src/ml/pretrained/index.ts';
import { cidOf, DAG_CBOR, decodeManifest } from '../../../../src/network/chunks/index.ts';
import { NO_FOOTPRINT } from '../../../../src/validator/volume/budget.ts';
import { patient } from '../../../time-limits.ts';
import { folder } from '../fixtures.ts';
import { BaseFleet, type Keeper, type Peer, until } from './base-fleet.ts';

const NAMES = ['pooler.weight', 'layer.10.w', 'layer.2.w', 'layer.2.b', 'embeddings.weight'];
const WEIGHTS = encodeSafetensors(
  NAMES.map((name, n) => ({ name, shape: [700], data: Float32Array.from({ length: 700 }, (_, i) => n * 1000 + i) })),
);
const BASE = 'bafyreigipiu2mf26wzita2ac2hznnuihrggawsxfkjvntnysdbf4f24vpi';
/** Chunks 1 and 2. Every validator needs the others. */
const STAGE = [{ from: 2, to: 3 }];

type Change = (chunk: Uint8Array, index: number) => unknown;
const otherWeights: Change = (chunk, index) => index === 1 && chunk.fill(9, 0, 4);

async function stage(size: number, weights = WEIGHTS) {
  const files = await folder();
  await writeFile(path.join(files, 'config.json'), '{"model_type":"bert"}');
  await writeFile(path.join(files, 'tokenizer_config.json'), '');
  await writeFile(path.join(files, 'model.safetensors'), weights);
  const fleet = await BaseFleet.of(files, size);
  /** Puts the base, or a forged one, on a peer. */
  const seed = async (peer: Peer, change?: Change, other: Partial<BaseLayout> = {}): Promise<KnownBase> => {
    const layout = { ...(await layoutOfFiles(files, fleet.pin)), ...other };
    const chunks = [];
    for (const [index, extents] of extentsOf(layout).entries()) {
      const bytes = await readBaseChunk(files, extents, new Uint8Array(8192).fill(7));
      change?.(bytes, index);
      chunks.push(await peer.store.put(bytes));
    }
    const block = encodeBase(layout, chunks);
    const base = { cid: await peer.store.put(block, DAG_CBOR), manifest: decodeManifest(block), layout };
    peer.holdings.follow(base.cid, base.manifest);
    return base;
  };
  const cidOn = async (keeper: Keeper) => (await fleet.baseOf(keeper)).cid.toString();
  /** Runs the clock until a validator has the base. */
  const cidLater = (keeper: Keeper) =>
    until(() => {
      fleet.now += 5_000;
      return keeper.stored.verified?.cid.toString();
    });
  const corruptHub = () => writeFile(path.join(files, 'model.safetensors'), Buffer.from(WEIGHTS).fill(1, 7000, 7004));
  return { fleet, seed, cidOn, cidLater, corruptHub };
}

const weightsOn = ({ held }: Keeper) => path.join(held.files, 'model.safetensors');
const isRebuilt = async (keeper: Keeper) => (await readFile(weightsOn(keeper)).catch(() => undefined))?.equals(WEIGHTS);
const chunksOn = ({ store, stored }: Keeper) =>
  stored.saved?.manifest.chunks.flatMap((cid, at) => (store.has(cid) ? at : []));

describe('a base version', () => {
  it('has the layers in order, each from the start of a chunk, and a CID that never changes', async () => {
    const { fleet } = await stage(1);
    const base = await fleet.baseOf(await fleet.start(0));
    expect(base.manifest.tensors.map(({ name }) => name.replace('model.safetensors:', ''))).toEqual([
      ...['config.json', 'model.safetensors', 'embeddings.weight', 'tokenizer_config.json'],
      ...[':padding:2', 'layer.2.w', 'layer.2.b', ':padding:10', 'layer.10.w', 'pooler.weight'],
    ]);
    expect(versionOf(base)).toEqual({ cid: BASE, bytes: 3 * 4096 + 5600, chunks: 5, layerStarts: [1, 3] });
  });

  it('is not built from a file with a lying header', async () => {
    const { stored } = await (await stage(1, WEIGHTS.subarray(0, -4))).fleet.start(0);
    expect((await until(() => stored.problem)).reason).toBe('PretrainedMalformed');
  });

  it.each<[string, Partial<BaseLayout>, Change?]>([
    ['other weights', {}, otherWeights],
    ['bytes in its padding', {}, (chunk, index) => index === 0 && chunk.fill(9, -1)],
    ['other starts of layers', { layerStarts: [1, 2] }],
  ])('is refused with %s', async (_what, layout, change) => {
    const { fleet, seed } = await stage(1);
    const peer = await fleet.join(0);
    const base = await seed(peer, change, layout);
    const chunkAt = async (index: number) => (await peer.store.get(base.manifest.chunks[index]!))!;
    expect(await checkBase(base, fleet.pin, { chunkAt, start: 0.5, onProgress: () => undefined })).toBeDefined();
  });

  it('is refused by its manifest if that names another file', async () => {
    const { fleet, seed } = await stage(1);
    const { manifest } = await seed(await fleet.join(0));
    const tensors = manifest.tensors.map((one, i) => (i === 0 ? { ...one, name: '../key' } : one));
    expect(layoutOfManifest({ ...manifest, tensors } as KnownBase['manifest'], fleet.pin)).toBeUndefined();
  });
});

describe('the check against the pin', () => {
  /** A validator that has only a peer to get the base from. */
  async function joining() {
    const { fleet, seed, cidOn } = await stage(2);
    const peer = await fleet.join(1);
    const base = await seed(peer);
    peer.reports = () => base;
    fleet.source = undefined;
    return { fleet, cidOn, peer, base };
  }

  it.each([0, 0.5])('reads the chunks in the order in which they are fetched, if it starts at %d', async (start) => {
    const { fleet, peer, base } = await joining();
    const read = new Set<number>();
    const chunkAt = async (index: number) => {
      read.add(index);
      return (await peer.store.get(base.manifest.chunks[index]!))!;
    };
    await checkBase(base, fleet.pin, { chunkAt, start, onProgress: () => undefined });
    expect([...read]).toEqual([0, 3, 4, 1, 2]);
    expect(orderOfCheck(base.layout, fleet.pin, start)).toEqual([...read]);
  });

  it('begins while chunks are missing, and ends when they have come', async () => {
    const { fleet, cidOn, peer, base } = await joining();
    const late = base.manifest.chunks[2]!;
    const bytes = (await peer.store.get(late))!;
    await peer.store.delete(late);
    const keeper = await fleet.start(0);
    const reading = vi.spyOn(keeper.store, 'getInto');
    await until(() => reading.mock.calls.length > 0);
    expect(keeper.stored.saved).toBeUndefined();
    await peer.store.put(bytes);
    expect(await cidOn(keeper)).toBe(BASE);
  });

  it('gives no version whose chunks could not be synced', async () => {
    const { fleet } = await joining();
    const { store, stored } = await fleet.start(0);
    vi.spyOn(store, 'flush').mockRejectedValue(new VolumeFullError('chunks', 1));
    expect([(await until(() => stored.problem)).reason, stored.saved]).toEqual(['VolumeFull', undefined]);
  });
});

describe('a shared download', () => {
  it('gets each byte from the hub once, and gives all the files', async () => {
    const { fleet, cidOn } = await stage(3);
    const all = await Promise.all([0, 1, 2].map((at) => fleet.start(at)));
    for (const one of all) expect([await cidOn(one), await isRebuilt(one)]).toEqual([BASE, true]);
    expect(all.map(({ share }) => share.chunks.size)).toEqual([1, 2, 2]);
    expect(all.reduce((sum, { received }) => sum + received.hub, 0)).toBe(filesBytes(fleet.pin));
  });

  it('leaves a driver without the layers that it has checked', async () => {
    const { fleet, cidOn } = await stage(3);
    const [first] = await Promise.all([0, 1, 2].map((at) => fleet.start(at, [[]])));
    expect([await cidOn(first!), chunksOn(first!)]).toEqual([BASE, [0, 3, 4]]);
  });

  it.each<[string, WantedLayers]>([
    ['the whole model', 'all'],
    ['no layers', []],
  ])('replaces the share of a lying downloader, for validators that keep %s', async (_what, need) => {
    const { fleet, seed, cidOn } = await stage(3);
    const liar = await fleet.join(1);
    const forged = await seed(liar, otherWeights);
    for (const index of [1, 2]) liar.share.chunks.set(index, forged.manifest.chunks[index]!);
    const honest = await Promise.all([0, 2].map((at) => fleet.start(at, [need])));
    expect(await Promise.all(honest.map(cidOn))).toEqual([BASE, BASE]);
    expect(honest.map(({ share }) => [...share.chunks.keys()].sort())).toEqual([
      [0, 1],
      [2, 3, 4],
    ]);
  });

  it.each([
    ['never begins', []],
    ['lists chunks and does not send them', [2, 3, 4]],
  ])('takes over from a validator that %s', async (_what, listed) => {
    const { fleet, cidLater } = await stage(2);
    const { share } = await fleet.join(1);
    for (const index of listed) share.chunks.set(index, cidOf(Uint8Array.of(index)));
    expect(await cidLater(await fleet.start(0, [[]]))).toBe(BASE);
  });

  it('names absent validators as the cause if their shares do not fit, and goes on when they return', async () => {
    const { fleet, cidLater } = await stage(2);
    await fleet.join(1);
    const keeper = await fleet.start(0, [[]]);
    const { stored, share, budget } = keeper;
    await until(() => share.chunks.size === 2);
    const demand = { kind: 'base', key: 'key', present: NO_FOOTPRINT, models: 1, isGranted: true } as const;
    budget.addDemands(() => [{ ...demand, peak: { ...NO_FOOTPRINT, chunks: 40 * stored.room.shareBytes } }]);
    budget.size = 2 ** 20;
    const { message } = await until(() => {
      fleet.now += 5_000;
      return stored.problem;
    });
    expect(message).toMatch(/^Other validators do not download their shares.* storage.size/);
    await fleet.start(1);
    expect(await cidLater(keeper)).toBe(BASE);
  });

  it('goes on after a restart', async () => {
    const { fleet, cidOn } = await stage(2);
    await fleet.join(1);
    const before = await fleet.start(0);
    await until(() => before.share.chunks.size === 2);
    await before.stop();
    const after = await fleet.start(0, ['all'], before.root);
    await fleet.start(1);
    expect([await cidOn(after), after.received.hub]).toEqual([BASE, 0]);
  });

  it('blames a hub that sends other bytes than it has listed', async () => {
    const { fleet, corruptHub } = await stage(1);
    await corruptHub();
    const { stored } = await fleet.start(0);
    expect([(await until(() => stored.problem)).reason, stored.saved]).toEqual(['PretrainedDigestMismatch', undefined]);
  });
});

describe('a stage', () => {
  it('fetches only its layers of the base in the charter', async () => {
    const { fleet, seed } = await stage(2);
    fleet.named = (await seed(await fleet.join(1))).cid.toString();
    fleet.source = undefined;
    const needs: WantedLayers[] = [[]];
    const keeper = await fleet.start(0, needs);
    const { manifest } = await fleet.baseOf(keeper);
    expect([keeper.received.peers, keeper.stored.holds(STAGE)]).toEqual([manifest.bytes - 2 * 4096, false]);
    needs.push(STAGE);
    await until(() => keeper.stored.holds(STAGE));
    expect(keeper.received.peers).toBe(manifest.bytes);
  });

  it('waits for room while its validator stays a driver, and then takes what fits', async () => {
    const { fleet, seed } = await stage(2);
    fleet.named = (await seed(await fleet.join(1))).cid.toString();
    const needs: WantedLayers[] = [[]];
    const keeper = await fleet.start(0, needs);
    const { stored, store, budget } = keeper;
    await fleet.baseOf(keeper);
    const demand = { kind: 'base', key: 'key', present: NO_FOOTPRINT, models: 1, isGranted: true } as const;
    budget.addDemands(() => [{ ...demand, peak: { ...NO_FOOTPRINT, converted: stored.room.layers.length * 2 ** 20 } }]);
    budget.size = 2 ** 20;
    needs.push(STAGE);
    expect([(await until(() => stored.problem)).reason, stored.holds([])]).toEqual(['VolumeFull', true]);

    // Chunks that wait for other validators leave room for one.
    const free = vi.spyOn(store, 'freeBytes').mockResolvedValueOnce(4096).mockResolvedValue(0);
    budget.size = 2 ** 30;
    await until(() => free.mock.calls.length > 2);
    expect([chunksOn(keeper), stored.isCramped]).toEqual([[0, 1, 3, 4], false]);
    fleet.now += 31_000;
    expect(stored.isCramped).toBe(true);
    await until(() => stored.holds(STAGE));
    expect([stored.isCramped, stored.problem]).toEqual([false, undefined]);
  });

  it('does not trust a base that only a peer reports', async () => {
    const { fleet, seed, cidOn } = await stage(2);
    const liar = await fleet.join(1);
    const forged = await seed(liar, otherWeights);
    liar.reports = () => forged;
    expect(await cidOn(await fleet.start(0, [[]]))).toBe(BASE);
  });

  it.each([
    ['gets lost layers from the hub', false, [true, undefined]],
    ['refuses wrong layers from the hub, and stays a driver', true, [false, 'PretrainedDigestMismatch']],
  ])('%s', async (_what, isCorrupt, expected) => {
    const { fleet, cidOn, corruptHub } = await stage(1);
    const needs: WantedLayers[] = [[]];
    const keeper = await fleet.start(0, needs);
    const { stored, store, received } = keeper;
    await store.delete((await fleet.baseOf(keeper)).manifest.chunks[1]!);
    if (isCorrupt) await corruptHub();
    needs.push(STAGE);
    await until(() => stored.holds(STAGE) || stored.problem);
    expect([stored.holds(STAGE), stored.problem?.reason]).toEqual(expected);
    expect([await cidOn(keeper), received.hub]).toEqual([BASE, filesBytes(fleet.pin) + 4096]);
  });
});

it('passes over a peer that offers a wrong base, and repairs files with only the damaged chunks', async () => {
  const { fleet, seed, cidOn } = await stage(3);
  fleet.source = undefined;
  for (const [at, change] of [otherWeights, undefined].entries()) {
    const peer = await fleet.join(at);
    const base = await seed(peer, change);
    peer.reports = () => base;
  }
  const keeper = await fleet.start(2);
  expect(await cidOn(keeper)).toBe(BASE);
  const before = keeper.received.peers;
  await writeFile(weightsOn(keeper), Buffer.from(WEIGHTS).fill(1, 7000, 7004), { flag: 'r+' });
  await until(() => isRebuilt(keeper));
  expect(keeper.received.peers - before).toBe(4096);
  await rm(weightsOn(keeper));
  await until(() => isRebuilt(keeper));
});

describe('without a hub, no chunk may be deleted if the manifest', () => {
  const damage = (file: string) => writeFile(file, 'damaged');

  it.each([
    ['is damaged', damage, BASE],
    ['is missing', rm, BASE],
    ['is damaged, and the charter names no version', damage, undefined],
    ['cannot be read', (file: string) => rm(file).then(() => mkdir(file)), undefined],
  ])('%s', async (_, spoil, named) => {
    const { fleet } = await stage(1);
    const first = await fleet.start(0, [STAGE]);
    const chunks = (await fleet.baseOf(first)).manifest.chunks.map(String);
    await first.stop();
    await spoil(path.join(first.root, 'manifest.bin'));
    Object.assign(fleet, { source: undefined, named });
    const { stored } = await fleet.start(0, [STAGE], first.root);
    const signal = AbortSignal.timeout(patient(10_000));
    do {
      await setImmediate(undefined, { signal });
      if (stored.saved === undefined) expect(stored.neededBlocks() ?? chunks).toEqual(expect.arrayContaining(chunks));
    } while ((stored.verified ?? stored.problem) === undefined);
    expect(stored.verified?.cid.toString()).toBe(named);
  });
});
