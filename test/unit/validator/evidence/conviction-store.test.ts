import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type Disk, realDisk, VolumeFullError } from '../../../../src/lib/disk/index.ts';
import { ConvictionStore } from '../../../../src/validator/evidence/conviction-store.ts';
import { folder, peer } from '../fixtures.ts';

const found = (n: number) =>
  ({ reason: 'FalseClaim', peerId: peer(n), stakeKey: `key-${n}`, model: 'm', network: 'a/b' }) as const;
const proof = (n: number, bytes = 100) => new Uint8Array(bytes).fill(n);
const open = (dir: string, disk: Disk = realDisk) =>
  ConvictionStore.open(dir, { disk, maxBytes: 250, maxConvictions: 4 });
const sizes = (store: ConvictionStore) => Object.fromEntries(store.list().map((one) => [one.stakeKey, one.bytes]));

it('keeps one proof for each key, also after a restart', async () => {
  const dir = await folder();
  const store = await open(dir);
  await Promise.all([store.add(found(1), proof(1)), store.add(found(1), proof(2))]);
  const again = await open(dir);
  expect(again.list()).toEqual(store.list());
  expect(new Uint8Array((await again.proof(again.against(found(1))!))!)).toEqual(proof(1));
  expect(await readdir(dir)).toHaveLength(2);
});

it('deletes the oldest proofs when they need too much space, and only later their convictions', async () => {
  const dir = await folder();
  const store = await open(dir);
  for (const n of [1, 2, 3, 4]) await store.add(found(n), proof(n));
  await store.add(found(5), proof(5, 251));
  expect(sizes(await open(dir))).toEqual({ 'key-2': 0, 'key-3': 100, 'key-4': 100, 'key-5': 0 });
});

it('passes on no damaged proof, and cleans up after a crash', async () => {
  const dir = await folder();
  const store = await open(dir);
  await store.add(found(1), proof(1));
  const { id } = store.list()[0]!;
  for (const name of [`${id}.accusation`, 'a.accusation', 'b.accusation.tmp']) await writeFile(join(dir, name), 'x');
  const again = await open(dir);
  expect(await again.proof(again.list()[0]!)).toBeUndefined();
  expect([sizes(again), await readdir(dir)]).toEqual([{ 'key-1': 0 }, [`${id}.conviction`]]);
});

it('convicts also if the volume is full, and saves the conviction when there is room', async () => {
  const full = Object.assign(new Error('full'), { code: 'ENOSPC' });
  const disk: Disk = { ...realDisk, open: () => Promise.reject(full) };
  const dir = await folder();
  const store = await open(dir, disk);
  await expect(store.add(found(1), proof(1))).rejects.toThrow(VolumeFullError);
  expect(sizes(store)).toEqual({ 'key-1': 0 });
  disk.open = realDisk.open;
  await store.add(found(1), proof(1));
  expect(sizes(await open(dir))).toEqual({ 'key-1': proof(1).length });
});
