import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { inspectFolder, missingIn, PulledFolder, Shards } from '../../../../src/client/pull/folder.ts';
import { buildVersion } from '../../../../src/network/chunks/index.ts';
import { folder } from '../../validator/fixtures.ts';

/** Nine mebibytes and a bit in chunks that do not divide four mebibytes evenly. */
const large = buildVersion({
  model: 'uid',
  network: 'test/default',
  age: 1,
  tensors: [
    {
      name: 'kernel',
      shape: [9 * 256 * 1024 + 5],
      data: Float32Array.from({ length: 9 * 256 * 1024 + 5 }, (_, i) => i),
    },
  ],
  chunkBytes: 300_000,
});
const { manifest, chunks } = large;
const version = large.cid.toString();
const stream = Buffer.concat(chunks.map(({ bytes }) => bytes));
const note = 'murmuration.json';
const files = [{ name: note, content: JSON.stringify({ version: { cid: version } }) }];

const fill = async (pulled: PulledFolder, indexes: readonly number[]) => {
  for (const index of indexes) await pulled.write(index, chunks[index]!.bytes);
};

describe('a folder that is being pulled', () => {
  it('holds the byte stream in files of whole chunks, and has its name only when it is complete', async () => {
    const out = join(await folder(), 'model');
    const pulled = await PulledFolder.open(out, version, manifest);
    expect(pulled.missing).toHaveLength(chunks.length);
    await fill(pulled, [...pulled.missing].reverse());
    expect(await inspectFolder(out, note)).toEqual({ is: 'nothing' });
    await pulled.finish(files);
    expect(await inspectFolder(out, note)).toEqual({ is: 'pulled', version });
    const { names } = new Shards(manifest);
    expect(names).toEqual(['group1-shard1of3.bin', 'group1-shard2of3.bin', 'group1-shard3of3.bin']);
    const parts = await Promise.all(names.map((name) => readFile(join(out, name))));
    expect(parts.map(({ byteLength }) => byteLength % 300_000).slice(0, 2)).toEqual([0, 0]);
    expect(Buffer.concat(parts).equals(stream)).toBe(true);
    expect(await missingIn(out, manifest)).toEqual([]);
    expect(await readdir(join(out, '..'))).toEqual(['model']);
  });

  it.each([0o022, 0o002, 0o077])('has the modes that the umask %i gives, for all of its files', async (umask) => {
    const out = join(await folder(), 'models', 'model');
    const before = process.umask(umask);
    onTestFinished(() => void process.umask(before));
    const pulled = await PulledFolder.open(out, version, manifest);
    await pulled.finish([...files, { name: 'model.json', content: new Uint8Array(1) }]);
    const modeOf = async (name: string) => (await stat(join(out, name))).mode & 0o777;
    expect(await Promise.all((await readdir(out)).map(modeOf))).toEqual(Array(5).fill(0o666 & ~umask));
    expect(await Promise.all(['.', '..'].map(modeOf))).toEqual(Array(2).fill(0o777 & ~umask));
  });

  it('resumes with the valid chunks only', async () => {
    const out = join(await folder(), 'model');
    const first = await PulledFolder.open(out, version, manifest);
    await fill(first, [0, 1, 2, 14]);
    await first.write(1, Buffer.alloc(300_000)); // a torn write
    const again = await PulledFolder.open(out, version, manifest);
    expect(again.missing).toEqual(chunks.map((_, i) => i).filter((i) => ![0, 2, 14].includes(i)));
    await fill(again, again.missing);
    await again.finish(files);
    expect(await missingIn(out, manifest)).toEqual([]);
  });

  it('has no bytes beyond its end, whatever lay there', async () => {
    const out = join(await folder(), 'model');
    const pulled = await PulledFolder.open(out, version, manifest);
    await fill(pulled, pulled.missing);
    const last = new Shards(manifest).names.at(-1)!;
    await writeFile(join(pulled.part, last), Buffer.alloc(1000), { flag: 'a' });
    await pulled.finish(files);
    expect((await stat(join(out, last))).size).toBe(manifest.bytes - 2 * 13 * 300_000);
  });

  it('does not take the place of something else that came meanwhile', async () => {
    const out = join(await folder(), 'model');
    const pulled = await PulledFolder.open(out, version, manifest);
    await fill(pulled, pulled.missing);
    await mkdir(out);
    await writeFile(join(out, 'mine'), 'mine');
    await expect(pulled.finish(files)).rejects.toThrow();
    expect(await readdir(out)).toEqual(['mine']);
  });
});

describe('what is at a place', () => {
  it('is told apart: nothing, something else, a pulled version, a damaged one', async () => {
    const home = await folder();
    expect(await inspectFolder(join(home, 'none'), note)).toEqual({ is: 'nothing' });
    expect(await inspectFolder(home, note)).toEqual({ is: 'other', what: 'it has no murmuration.json' });
    await writeFile(join(home, 'file'), '');
    expect(await inspectFolder(join(home, 'file'), note)).toEqual({ is: 'other', what: 'it is not a folder' });
    await writeFile(join(home, note), '{"version": 7}');
    expect(await inspectFolder(home, note)).toMatchObject({ is: 'other' });
  });

  it('is missing chunks that changed since', async () => {
    const out = join(await folder(), 'model');
    const pulled = await PulledFolder.open(out, version, manifest);
    await fill(pulled, pulled.missing);
    await pulled.finish(files);
    const shard = join(out, 'group1-shard2of3.bin');
    const bytes = await readFile(shard);
    bytes[300_000] = (bytes[300_000] ?? 0) ^ 1;
    await writeFile(shard, bytes);
    expect(await missingIn(out, manifest)).toEqual([14]);
  });
});
