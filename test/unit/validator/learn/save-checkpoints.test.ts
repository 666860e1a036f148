import { expect, test } from 'vitest';
import type { Learner } from '../../../../src/ml/learning/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import {
  CheckpointSaver,
  type CheckpointSaverOptions,
} from '../../../../src/validator/learn/learner/save-checkpoints.ts';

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
  const learner = { snapshot: async () => ({ age: 1, tensors: [] }) } as unknown as Learner;
  const savesAfter: number[] = [];
  for (const changes of [1, 1, 2, undefined, undefined]) {
    await saver.saveIfChanged(learner, changes);
    savesAfter.push(saves);
  }
  expect(savesAfter).toEqual([1, 1, 2, 3, 4]);
});
