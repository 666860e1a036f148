import { afterAll, expect, it } from 'vitest';
import { FORMATS, randomFile } from '../../../fuzz/readers/random-files.ts';
import { TimedReader } from '../../../fuzz/readers/timed-reader.ts';

/** A short, seeded run of `npm run fuzz:readers`. */
const SEEDS = 60;
/** The decoder of WebP starts a new thread after each damaged file. */
const WEBP_SEEDS = 10;
const reader = new TimedReader();
afterAll(() => reader.close());

it.each(FORMATS)('a file with random changes gives a table or a DataError: %s', async (format) => {
  const seeds = format === 'webp' ? WEBP_SEEDS : SEEDS;
  for (let seed = 1; seed <= seeds; seed++) {
    const { kind, text } = await reader.read(randomFile(format, seed), 20_000);
    expect(kind, `seed ${seed}: ${text}`).not.toBe('failed');
  }
});

it('a reader that does not answer in time is replaced', async () => {
  const input = { file: Buffer.from('1,2,0\n3,4,1\n') };
  // No process starts within a millisecond.
  reader.close();
  expect(await reader.read(input, 1)).toEqual({ kind: 'failed', text: 'no result within 1 ms' });
  expect(await reader.read(input, 20_000)).toEqual({ kind: 'read', text: '2 rows' });
});
