import { expect, it } from 'vitest';
import { commonTensors } from '../../../../src/client/pull/code-marks.ts';

const tensor = (name: string, ...values: number[]) => ({
  name,
  shape: [values.length],
  data: Float32Array.from(values),
});
const [a, b, z] = [tensor('a', 1), tensor('b', 2), tensor('z', 3)];

it('the pulled file lacks the marks, and the constants in which the sites differ', () => {
  const marks = tensor('murmuration.marks', ...[0, 0], ...[1e-4, 1e-3], ...[0, 1e-4]);
  expect(commonTensors([a, b, marks, z])).toEqual({ tensors: [a, b], hasOwn: true });
});

it('weights without marks are pulled as they are', () => {
  expect(commonTensors([a, b, z])).toEqual({ tensors: [a, b, z], hasOwn: false });
});
