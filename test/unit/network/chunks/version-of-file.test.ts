import { describe, expect, it } from 'vitest';
import { buildVersion, buildVersionOfFile } from '../../../../src/network/chunks/index.ts';
import { openFrame } from '../../../../src/validator/learn/loops/common-rounds/weights/round-files.ts';

describe('a version that is cut from a file', () => {
  it.each([1, 255, 256, 257, 1024, 1500])('is that of the same %i weights in memory', async (count) => {
    const flat = Float32Array.from({ length: 3 + count }, (_, at) => Math.sin(at));
    const tensors = [
      { name: 'bias', shape: [3], data: flat.subarray(0, 3) },
      { name: 'kernel', shape: [1, count], data: flat.subarray(3) },
    ];
    const head = { model: 'model', network: 'test', age: 5, chunkBytes: 1036 };
    const shapes = tensors.map(({ name, shape }) => ({ name, shape }));
    const built = await buildVersionOfFile({ ...head, tensors: shapes }, openFrame(new Uint8Array(flat.buffer)));
    expect({ ...built, chunks: [...built.chunks] }).toEqual(buildVersion({ ...head, tensors }));
  });
});
