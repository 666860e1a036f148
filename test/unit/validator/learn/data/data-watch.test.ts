import { expect, it } from 'vitest';
import { DataWatch } from '../../../../../src/validator/learn/data/data-watch.ts';

/** A watch over a file, which has been read with digest `old`. */
async function watching() {
  const file = { mark: '1' as string | undefined, digest: 'old', looks: 0, time: 0 };
  const watch = new DataWatch({
    mark: async () => file.mark,
    digest: async () => {
      file.looks++;
      return file.digest;
    },
    monotonic: () => file.time++,
  });
  await watch.begin();
  return { file, look: () => watch.poll('old', new AbortController().signal) };
}

it('a changed file is read again once it is no longer being written', async () => {
  const { file, look } = await watching();
  await look();
  file.digest = 'new';
  for (const mark of ['2', '3', undefined, '4']) {
    file.mark = mark;
    await look();
  }
  expect(file.looks).toBe(0);
  await expect(look()).rejects.toMatchObject({ reason: 'DataChanged' });
});

it('a file that was written again with the same content is not', async () => {
  const { file, look } = await watching();
  file.mark = '2';
  for (let i = 0; i < 4; i++) await look();
  expect(file.looks).toBe(1);
});

it('looking takes at most one hundredth of the time', async () => {
  const { file, look } = await watching();
  expect(await look()).toBe(15_000);
  let calls = 0;
  Object.defineProperty(file, 'time', { get: () => 1000 * calls++, set: () => undefined });
  expect(await look()).toBe(100_000);
});
