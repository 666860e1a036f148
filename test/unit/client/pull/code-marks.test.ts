import { expect, it } from 'vitest';
import { commonTensors } from '../../../../src/client/pull/code-marks.ts';
import { type NamedTensor, streamOf, tensorsIn } from '../../../../src/lib/codec/index.ts';

async function pulled(tensors: readonly NamedTensor[]) {
  const { common, hasOwn } = await commonTensors(streamOf({ tensors }));
  return { tensors: await tensorsIn(common), hasOwn };
}

const tensor = (name: string, ...values: number[]) => ({
  name,
  shape: [values.length],
  data: Float32Array.from(values),
});
const [a, b, z] = [tensor('a', 1), tensor('b', 2), tensor('z', 3)];

it('the pulled file lacks the marks, and the constants in which the sites differ', async () => {
  const marks = tensor('murmuration.marks', ...[0, 0, 0, 0], ...[1e-4, 1e-3, 0, 0], ...[0, 1e-4, 0, 0]);
  expect(await pulled([a, b, marks, z])).toEqual({ tensors: [a, b], hasOwn: true });
});

it('weights without marks are pulled as they are', async () => {
  expect(await pulled([a, b, z])).toEqual({ tensors: [a, b, z], hasOwn: false });
});

it('integers are rounded as NumPy does, and a flag is set if any site has set it', async () => {
  const marks = tensor('murmuration.marks', ...[1, 0, 1, 0], ...[1, 0, 0, 1]);
  const { tensors } = await pulled([tensor('a', 24.6, 0.5, 1.5, -2.5, -0.3), tensor('b', 0, 1e-7, 0.1), marks]);
  expect(tensors).toEqual([tensor('a', 25, 0, 2, -2, 0), tensor('b', 0, 0, 1)]);
});
