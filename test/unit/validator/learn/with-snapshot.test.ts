import { expect, test } from 'vitest';
import { withSnapshot } from '../../../../src/validator/learn/learner/with-snapshot.ts';

function learnerWith(data: Float32Array) {
  return { code: undefined, snapshot: async () => ({ age: 3, tensors: [{ name: 'w', shape: [2], data }] }) };
}

test('a snapshot lasts until its use has ended, and is then freed', async () => {
  const data = Float32Array.of(1, 2);
  const read = await withSnapshot(learnerWith(data), async ({ tensors }) => {
    await new Promise(setImmediate);
    return [...tensors[0]!.data];
  });
  expect([read, data.byteLength]).toEqual([[1, 2], 0]);
});

test('it is also freed after an error', async () => {
  const data = Float32Array.of(1, 2);
  await expect(withSnapshot(learnerWith(data), () => Promise.reject(new Error('full')))).rejects.toThrow('full');
  expect(data.byteLength).toBe(0);
});
