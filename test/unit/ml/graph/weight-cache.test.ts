import { generateKeySync, randomBytes } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { WeightCache } from '../../../../src/ml/graph/onnxruntime/weight-cache.ts';
import { scratch } from '../../worker/fixtures.ts';

const WEIGHTS = randomBytes(2 ** 20 + 100);
const KEY = generateKeySync('hmac', { length: 256 });

async function load(cache: string, name = 'a.int8', cacheKey = KEY): Promise<{ isWritten: boolean; bytes: Buffer }> {
  let isWritten = false;
  await new WeightCache({ cache, cacheKey }).provide(join(cache, name), async (write) => {
    isWritten = true;
    write(WEIGHTS, 0);
  });
  return { isWritten, bytes: await readFile(join(cache, name)) };
}

const flipped = (at: number) => (bytes: Buffer) => bytes.with(at, bytes.at(at)! ^ 1);

describe('a file of converted weights', () => {
  it('is written once', async () => {
    const cache = await scratch();
    expect([(await load(cache)).isWritten, (await load(cache)).isWritten]).toEqual([true, false]);
  });

  it.each<[string, (bytes: Buffer) => Uint8Array | Promise<Uint8Array>]>([
    ['has a wrong first bit', flipped(0)],
    ['has a wrong last bit', flipped(WEIGHTS.length - 1)],
    ['is empty', () => new Uint8Array()],
    ['has no checksum', () => WEIGHTS],
    ['is that of another tensor', async () => (await load(await scratch(), 'b.int8')).bytes],
    [
      'was made without the key',
      async () => (await load(await scratch(), 'a.int8', generateKeySync('hmac', { length: 256 }))).bytes,
    ],
  ])('is written again if it %s, also by several threads at once', async (_, change) => {
    const cache = await scratch();
    const { bytes } = await load(cache);
    await writeFile(join(cache, 'a.int8'), await change(bytes));
    const again = await Promise.all([load(cache), load(cache), load(cache)]);
    expect(again.map((one) => one.bytes.equals(bytes))).toEqual([true, true, true]);
    expect(again.some(({ isWritten }) => isWritten)).toBe(true);
    expect(await readdir(cache)).toEqual(['a.int8']);
  });
});
