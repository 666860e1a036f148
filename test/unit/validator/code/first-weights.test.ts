import { expect, it } from 'vitest';
import type { CodeVersion, TrainingCode } from '../../../../src/ml/learning/index.ts';
import { withFirstWeights } from '../../../../src/validator/code/first-weights.ts';
import { vector } from './scripted-pod.ts';

const code = {
  start: async () => ({ tensors: vector(0, 0), rounds: 3, frozen: undefined }),
} as unknown as TrainingCode;
const start = (saved: CodeVersion) => withFirstWeights(code, saved).start({ index: 0, of: 1 });

it('starts code from a copy of the saved weights', async () => {
  const saved = { tensors: vector(1, 2), frozen: undefined };
  const { tensors, rounds } = await start(saved);
  expect([tensors, rounds]).toEqual([saved.tensors, 3]);
  expect(tensors[0]!.data.buffer).not.toBe(saved.tensors[0]!.data.buffer);
});

it.each([
  [{ tensors: vector(1), frozen: undefined }, 'is w [2], but in architecture.from it is w [1]'],
  [{ tensors: [], frozen: undefined }, 'in architecture.from it is missing'],
  [{ tensors: vector(1, 2), frozen: 'a'.repeat(64) }, 'other frozen tensors'],
])('refuses the weights of another model %#', async (saved, words) => {
  await expect(start(saved)).rejects.toThrow(words);
});
