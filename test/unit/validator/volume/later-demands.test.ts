import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import type { BaseLayout } from '../../../../src/ml/downloads/base-format.ts';
import { EmbeddingRoom } from '../../../../src/validator/learn/data/embeddings/embedding-room.ts';
import { GrantedUses, type UsedBase } from '../../../../src/validator/pretrained/granted-uses.ts';
import { NO_FOOTPRINT, NoRoomError, neededSize, promisedBytes } from '../../../../src/validator/volume/budget.ts';
import { Volume } from '../../../../src/validator/volume/volume.ts';
import { folder } from '../fixtures.ts';

const MIB = 2 ** 20;
const disk = { ...realDisk, space: async () => ({ freeBytes: 2 ** 40, totalBytes: 2 ** 40 }) };
const sizeIn = (message = ''): number => Number(/at least (\d+)Mi/.exec(message)?.[1]) * MIB;

async function volumeOf(root: string, mebibytes: number): Promise<Volume> {
  const volume = await Volume.open(root, disk, { usedBytes: 0, linkedBytes: 0, allocatedBytes: 0, maxBytes: 0 });
  volume.size = mebibytes * MIB;
  return volume;
}

describe('a Model that names a stored base', () => {
  const modelOf = (uid: string, use = {}, rest = {}) => ({
    uid,
    spec: ModelSpec.parse({ task: 'generation', architecture: { pretrained: { hub: 'a/b', ...use } }, ...rest }),
  });
  const [int8, float32] = [modelOf('int8', { quantize: 'int8' }), modelOf('float32')];
  /** 128Mi of chunks, which are 72Mi in int8 and 256Mi in float32. */
  const pieces = Array.from({ length: 64 }, (_, i) => ({
    name: `model.safetensors:attn.${i}`,
    bytes: 2 * MIB,
    dtype: 'bfloat16',
    shape: [1024, 1024],
  }));
  const layout = { pieces, bytes: 128 * MIB, chunkBytes: MIB } as unknown as BaseLayout;
  const pin = { files: [{ path: 'model.safetensors', bytes: layout.bytes }] };

  async function started(root: string, mebibytes: number, first: UsedBase['models']) {
    const volume = await volumeOf(root, mebibytes);
    const uses = await GrantedUses.open(path.join(root, 'uses.bin'), disk);
    let models = first;
    volume.addDemands(() => uses.demands({ key: 'base', pin, layout, models, present: NO_FOOTPRINT, isGranted: true }));
    const follow = (next: UsedBase['models']): readonly boolean[] => {
      models = next;
      uses.review(models, volume);
      return models.map((model) => uses.has(model));
    };
    follow(first);
    await uses.save();
    return { volume, uses, follow };
  }

  it('waits for the size that a second conversion needs, and takes no room until then', async () => {
    const { volume, uses, follow } = await started(await folder(), 384, [int8]);
    const promised = promisedBytes(volume.budget());
    expect(follow([float32, int8])).toEqual([false, true]);
    expect(promisedBytes(volume.budget())).toBe(promised);
    volume.size = sizeIn(uses.refusal(float32));
    expect(follow([float32, int8])).toEqual([true, true]);
    expect(promisedBytes(volume.budget())).toBeGreaterThan(promised + 256 * MIB);
  });

  it('waits for room for its adapters, but not for a conversion that it shares', async () => {
    const data = { source: { claim: { claimName: 'data', path: 'chats.jsonl' } } };
    const lora = modelOf('lora', { lora: { rank: 8 } }, { data });
    const { uses, follow } = await started(await folder(), 472, [float32]);
    expect(follow([float32, lora, modelOf('twin')])).toEqual([true, false, true]);
    expect(uses.refusal(lora)).toContain('adapters 76Mi');
  });

  it('does not get the room of converted weights that a deleted Model has left', async () => {
    const { follow } = await started(await folder(), 472, [float32]);
    expect(follow([int8])).toEqual([false]);
  });

  it('needs no room for a conversion if only a sidecar computes it', async () => {
    const uses = await GrantedUses.open(path.join(await folder(), 'uses.bin'), disk, () => false);
    const base = { key: 'base', pin, layout, models: [float32], present: NO_FOOTPRINT, isGranted: true };
    expect(uses.demands(base)).toMatchObject([{ peak: { converted: 0 } }]);
  });

  it('keeps its answer after a restart on a full volume', async () => {
    const root = await folder();
    await started(root, 384, [int8]);
    expect((await started(root, 1, [float32, int8])).follow([float32, int8])).toEqual([false, true]);
  });

  it.each(['missing', 'damaged'])('goes on working if the record is %s', async (record) => {
    const root = await folder();
    if (record === 'damaged') await writeFile(path.join(root, 'uses.bin'), 'x');
    expect((await started(root, 1, [float32, int8])).follow([float32, int8])).toEqual([true, true]);
  });
});

describe('embeddings that are not computed yet', () => {
  const partsOf = (data: string, length: number) =>
    Array.from({ length }, (_, i) => ({ key: `${data}${i}`, bytes: MIB }));

  it('are refused with a size in which they fit', async () => {
    const volume = await volumeOf(await folder(), 256);
    const room = new EmbeddingRoom(volume);
    const refusal = await room.reserve('one', partsOf('a', 500)).catch((error) => error.message);
    expect(refusal).toContain('embeddings 502Mi');
    volume.size = sizeIn(refusal);
    await expect(room.reserve('one', partsOf('a', 500))).resolves.toBeUndefined();
  });

  it('share their room only with the same rows, until their Models are deleted', async () => {
    const room = new EmbeddingRoom(await volumeOf(await folder(), 256));
    for (const uid of ['one', 'twin']) await room.reserve(uid, partsOf('a', 150));
    await expect(room.reserve('other', partsOf('b', 150))).rejects.toThrow(NoRoomError);
    room.keepOnly(new Set(['other']));
    await expect(room.reserve('other', partsOf('b', 150))).resolves.toBeUndefined();
  });

  it('count in the named size until they are written', async () => {
    const volume = await volumeOf(await folder(), 1024);
    const room = new EmbeddingRoom(volume);
    await room.reserve('one', partsOf('a', 500));
    expect(neededSize(volume.budget())).toBe(768 * MIB);
    for (const { key } of partsOf('a', 500)) room.written(key);
    expect(neededSize(volume.budget())).toBe(64 * MIB);
  });

  it('are not refused on a full volume if none is missing', async () => {
    await expect(new EmbeddingRoom(await volumeOf(await folder(), 0)).reserve('one', [])).resolves.toBeUndefined();
  });

  it('have the room of chunks on a volume of release 0.3.0 that is above its size', async () => {
    const root = await folder();
    await writeFile(path.join(root, 'charter.bin'), new Uint8Array(5 * MIB));
    const room = new EmbeddingRoom(await volumeOf(root, 4));
    await room.reserve('one', partsOf('a', 1));
    await expect(room.reserve('one', partsOf('a', 3))).rejects.toThrow(NoRoomError);
  });
});
