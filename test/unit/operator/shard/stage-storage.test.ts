import { expect, it } from 'vitest';
import { SHAPES, type ShapeName, tensorsOf } from '../../../../bench/large/shapes.ts';
import { findCondition } from '../../../../src/api/index.ts';
import { parseQuantity } from '../../../../src/lib/base/index.ts';
import { encodeBase, layoutOfHeaders } from '../../../../src/ml/downloads/index.ts';
import { checkPin } from '../../../../src/ml/pretrained/index.ts';
import { cidOf, decodeManifest } from '../../../../src/network/chunks/index.ts';
import { reportLimits } from '../../../../src/network/overlay/index.ts';
import type { Model, ValidatorNode } from '../../../../src/operator/kinds.ts';
import { stagesOf } from '../../../../src/operator/model/division.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { replicaBytes } from '../../../../src/operator/shard/sizes.ts';
import { footprintOf } from '../../../../src/validator/pretrained/footprint.ts';
import { NOW } from '../cluster.ts';
import { ShardFlock } from './flock.ts';

const GIB = 2 ** 30;
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
const pinOf = (bytes: number) => ({ files: [{ path: 'model.safetensors', bytes }] });

/** A Llama in bfloat16. */
async function llama(name: ShapeName) {
  let end = 8;
  const entries = tensorsOf(SHAPES[name]).map((tensor) => {
    const bytes = tensor.shape.reduce((a, b) => a * b, 2);
    end += bytes;
    return { ...tensor, dtype: 'BF16' as const, offset: end - bytes, bytes };
  });
  const layout = await layoutOfHeaders(pinOf(end), async () => entries);
  const layerBytes = 2 * sum(entries.flatMap((one) => (one.name.includes('layers.0.') ? one.bytes : [])));
  const sizes = { layers: SHAPES[name].layers, layerBytes, headBytes: 2 * entries[0]!.bytes };
  const { bytes, chunkBytes, layerStarts } = layout;
  return {
    pin: pinOf(end),
    layout,
    base: { cid: 'base', bytes, chunks: Math.ceil(bytes / chunkBytes), layerStarts, sizes },
  };
}

/** Divides and places a model in 8 bits, with memory to spare. */
async function place(name: ShapeName, validators: number, size: string, replicas: number) {
  const { pin, layout, base } = await llama(name);
  const flock = new ShardFlock(NOW);
  const disk = { usedBytes: 0, freeBytes: 0.9 * parseQuantity(size) };
  for (let at = 0; at < validators; at++) flock.add(`v${at}`, { size, disk, memory: '1Ti' });
  const architecture = { pretrained: { hub: 'a/b', quantize: 'int8' } };
  flock.addModel('llama', 1, replicas, { task: 'generation', data: undefined, architecture, pipeline: {} });
  const model = { ...flock.models[0], status: { pretrained: { base } } } as unknown as Model;
  [flock.models, flock.shards] = [[model], []];
  const nodes = Array<ValidatorNode>(validators).fill({
    spec: { resources: { limits: {} }, storage: { size } },
  } as ValidatorNode);
  const stages = stagesOf({ model, models: [model], nodes, shards: [] })!;
  for (const [index, layers] of stages.entries())
    flock.addShard(`llama-${index}`, 'llama', { index, of: stages.length, replicas, layers });
  flock.look();
  return { flock, model, pin, layout };
}

it.each([
  ['8b', 4, '12Gi', 1],
  ['3b', 4, '12Gi', 2],
  ['70b', 8, '50Gi', 1],
] as const)(
  'places %s on %i volumes of %s, with the room that its stages take',
  async (name, validators, size, replicas) => {
    const { flock, model, pin, layout } = await place(name, validators, size, replicas);
    expect(flock.shards.length).toBeGreaterThan(1);
    for (const shard of flock.shards) {
      expect(flock.wanted(shard.metadata.name)).toHaveLength(replicas);
      const version = { ...model.status!.pretrained!.base!, certifiedAt: 0 };
      const reserved = replicaBytes(shard, model, version, {
        versions: 0,
        chunks: 0,
        earlierChunks: 0,
        lackedBy: () => 0,
      });
      const taken = sum(
        Object.values(footprintOf(pin, layout, [effectiveSpec(model)], undefined, [shard.spec.layers!])),
      );
      // The footprint is an upper bound, and the division leaves a quarter of each volume free.
      expect(reserved / taken).toBeGreaterThan(0.85);
      expect(reserved / taken).toBeLessThan(1.25);
    }
  },
);

it('says so if the volumes together are too small', async () => {
  const { flock } = await place('8b', 2, '12Gi', 1);
  expect(findCondition(flock.shard('llama-0'), 'Ready')?.reason).toBe('CapacityExceeded');
});

it('has a manifest and a report for 70 billion weights', async () => {
  const { pin, layout, base } = await llama('70b');
  checkPin(pin);
  expect(base.chunks).toBeLessThan(8 * reportLimits.bitmapBytes);
  const block = encodeBase(layout, Array(base.chunks).fill(cidOf(new Uint8Array())));
  expect(decodeManifest(block).chunkBytes).toBe(8 * 2 ** 20);
});

it('keeps the chunks of models up to 31 GiB, and ends at 248 GiB', async () => {
  const layouts = [31 * GIB, 31 * GIB + 1, 248 * GIB].map((bytes) => layoutOfHeaders(pinOf(bytes), async () => []));
  expect((await Promise.all(layouts)).map(({ chunkBytes }) => chunkBytes / 2 ** 20)).toEqual([1, 2, 8]);
  expect(() => checkPin(pinOf(248 * GIB + 1))).toThrow('more than 248 GiB');
});
