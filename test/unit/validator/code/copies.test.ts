import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Learner } from '../../../../src/ml/learning/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { withOneCopy } from '../../../../src/validator/learn/learner/one-copy.ts';
import {
  CheckpointSaver,
  type CheckpointSaverOptions,
} from '../../../../src/validator/learn/learner/save-checkpoints.ts';

const code = { rounds: 1, frozen: undefined, baselineLoss: 1 };

test.each([
  ['take turns with code', code, 1],
  ['are made at once for other models', undefined, 3],
])('copies of the weights %s', async (_, facts, expected) => {
  const learner = { code: facts };
  let [held, most] = [0, 0];
  const hold = async (): Promise<void> => {
    most = Math.max(most, ++held);
    await nextTurn();
    held--;
  };
  await Promise.all([1, 2, 3].map(() => withOneCopy(learner, hold)));
  expect(most).toBe(expected);
});

test('a checkpoint is written again only if the weights have changed, or may have', async () => {
  let saves = 0;
  const saver = new CheckpointSaver(
    { uid: 'uid' } as TrainingModel,
    {
      store: { save: async () => void saves++ },
      metrics: { checkpoints: { inc: () => undefined } },
      problems: { clear: () => undefined },
    } as unknown as CheckpointSaverOptions,
  );
  const learner = { code, snapshot: async () => ({ age: 1, tensors: [] }) } as unknown as Learner;
  const savesAfter: number[] = [];
  for (const changes of [1, 1, 2, undefined, undefined]) {
    await saver.saveIfChanged(learner, changes);
    savesAfter.push(saves);
  }
  expect(savesAfter).toEqual([1, 1, 2, 3, 4]);
});
