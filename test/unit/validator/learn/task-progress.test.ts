import { pino } from 'pino';
import { expect, it } from 'vitest';
import { TaskProgress } from '../../../../src/validator/learn/task-progress.ts';

it('counts a task as failing from the fourth learner that starts without an update, until one trains', () => {
  const progress = new TaskProgress(() => 0, undefined, pino({ enabled: false }));
  const failing = Array.from({ length: 4 }, () => {
    progress.started();
    return progress.isFailing;
  });
  progress.trained(1);
  expect([...failing, progress.isFailing]).toEqual([false, false, false, true, false]);
});
