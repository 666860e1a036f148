import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realDisk, VolumeFullError } from '../../../../src/lib/disk/index.ts';
import { ChunkStore } from '../../../../src/network/chunks/index.ts';
import { overflowOf } from '../../../../src/validator/volume/budget.ts';
import { Leftovers } from '../../../../src/validator/volume/leftovers.ts';
import { Volume } from '../../../../src/validator/volume/volume.ts';
import { folder, silent } from '../fixtures.ts';

const MIB = 2 ** 20;

async function write(root: string, file: string, bytes: number): Promise<void> {
  await mkdir(path.dirname(path.join(root, file)), { recursive: true });
  await writeFile(path.join(root, file), randomBytes(bytes));
}

async function open(root: string): Promise<{ chunks: ChunkStore; volume: Volume }> {
  const chunks = await ChunkStore.open(path.join(root, 'chunks'));
  onTestFinished(() => chunks.close());
  const volume = await Volume.open(root, realDisk, chunks);
  volume.size = MIB;
  volume.limitChunks();
  return { chunks, volume };
}

it('counts what du counts', async () => {
  const root = await folder();
  const { chunks, volume } = await open(root);
  for (const file of ['bases/a/partial/w', 'converted/v/a/w', 'models/m/c.tmp', 'chunks/tmp/x', 'stranger'])
    await write(root, file, 5000);
  await symlink(root, path.join(root, 'loop'));
  await chunks.put(randomBytes(5000));
  await chunks.delete(await chunks.put(randomBytes(5000)));
  await volume.measure();
  expect(Math.ceil(volume.usedBytes / 1024)).toBe(Number.parseInt(execFileSync('du', ['-sk', root]).toString(), 10));
  expect(Object.values(volume.contents()).reduce((a, b) => a + b)).toBe(volume.usedBytes);
});

it('takes no chunks above its size, also after a restart, and more when the size grows', async () => {
  const root = await folder();
  await open(root);
  await write(root, 'charter.bin', 1);
  await write(root, 'converted/weights', MIB);
  const { chunks, volume } = await open(root);
  await expect(chunks.put(randomBytes(10))).rejects.toThrow(VolumeFullError);
  expect(overflowOf(volume.budget())).toContain('storage.size');
  volume.size = 4 * MIB;
  volume.limitChunks();
  expect(chunks.has(await chunks.put(randomBytes(10)))).toBe(true);
});

it('of release 0.3.0 works above its size, with the limit for chunks that it had', async () => {
  const root = await folder();
  await write(root, 'charter.bin', 1);
  await write(root, 'converted/weights', MIB);
  await open(root);
  const { chunks, volume } = await open(root);
  expect([chunks.maxBytes, overflowOf(volume.budget())]).toEqual([MIB / 2, undefined]);
});

it.each([
  ['deleted after a day', ['here'], false, 24 * 60, ['here']],
  ['deleted after a minute if the volume is full', ['here'], true, 1, ['here']],
  ['kept while the Models are not known', undefined, true, 24 * 60, ['gone', 'here']],
])('the checkpoints of a Model that is gone are %s', async (_what, uids, isFull, minutes, left) => {
  const root = await folder();
  for (const uid of ['gone', 'here']) await write(root, `${uid}/checkpoint`, 1);
  let now = 0;
  const leftovers = new Leftovers(root, { disk: realDisk, monotonic: () => now }, silent);
  for (now of [0, minutes * 60_000 - 1]) await leftovers.sweep(uids, isFull);
  expect(await readdir(root)).toHaveLength(2);
  now += 1;
  await leftovers.sweep(uids, isFull);
  expect(await readdir(root)).toEqual(left);
});
