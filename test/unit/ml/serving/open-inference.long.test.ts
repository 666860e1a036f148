import { expect, it } from 'vitest';
import { inferenceClientsPython, runFile } from '../../../code/python.ts';
import { inferenceStand } from './inference-stand.ts';

const IMAGES = [0, 6].map((first) => [0, 3].map((row) => [0, 1, 2].map((at) => first + row + at)));

it.each([
  ['images', IMAGES, [{ name: 'inputs', datatype: 'FP32', shape: [-1, 2, 3] }]],
  [
    'table',
    [
      [80, 'yearly'],
      [60, 'monthly'],
    ],
    [
      { name: 'weight', datatype: 'FP32', shape: [-1] },
      { name: 'plan', datatype: 'BYTES', shape: [-1] },
    ],
  ],
] as const)('the clients of Triton and KServe get the answers of :predict for %s', async (takes, instances, inputs) => {
  const { http } = inferenceStand(takes);
  const { host } = new URL(await http.listen({ host: '127.0.0.1', port: 0 }));
  const expected = await http.inject({ method: 'POST', url: '/v1/models/digits:predict', payload: { instances } });
  const output = await runFile(await inferenceClientsPython(), 'inference_clients.py', [host, takes]);
  expect(JSON.parse(output.trim().split('\n').at(-1)!)).toEqual({
    answers: Array(6).fill(expected.json().predictions),
    inputs,
  });
});
