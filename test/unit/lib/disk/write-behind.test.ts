import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { WriteBehind } from '../../../../src/lib/disk/index.ts';

const MIB = 2 ** 20;

it('syncs a large file while it is written, and a small one only at its end', async () => {
  let syncs = 0;
  const behind = new WriteBehind({ sync: async () => void syncs++ });
  behind.wrote(MIB);
  expect(syncs).toBe(0);
  behind.wrote(100 * MIB);
  behind.wrote(100 * MIB);
  expect(syncs).toBe(1);
  await behind.sync();
  expect(syncs).toBe(2);
});

it('reports a failure in the background, although later syncs would succeed', async () => {
  const outcomes = [Promise.reject(new Error('EIO'))];
  const behind = new WriteBehind({ sync: async () => outcomes.pop() });
  behind.wrote(100 * MIB);
  await turn();
  behind.wrote(100 * MIB);
  await expect(behind.sync()).rejects.toThrow('EIO');
});
