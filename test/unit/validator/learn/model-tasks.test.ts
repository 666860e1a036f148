import { expect, it } from 'vitest';
import type { PartitionSlot } from '../../../../src/ml/data/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { ModelTasks } from '../../../../src/validator/learn/model-tasks.ts';
import { gate, silent } from '../fixtures.ts';
import { digits } from '../flock.ts';

const slot: PartitionSlot = { index: 0, of: 4 };
const named = (name: string, generation = 1): TrainingModel => ({ ...digits(), uid: name, name, generation });

/** Tasks that write down what is done with them; stopping waits for `stopping`. */
function tasks(stopping: Promise<void> = Promise.resolve()) {
  const done: string[] = [];
  const create = (model: TrainingModel, part: PartitionSlot) => {
    const label = `${model.name}#${model.generation}`;
    return {
      model,
      follow: (next: TrainingModel) => next.generation === model.generation,
      start: () => void done.push(`start ${label} ${part.index}/${part.of}`),
      stop: async () => {
        done.push(`stop ${label}`);
        await stopping;
      },
      repartition: async (next: PartitionSlot) => void done.push(`part ${label} ${next.index}/${next.of}`),
    };
  };
  const made = new ModelTasks<ReturnType<typeof create>>(silent);
  const follow = (models: readonly TrainingModel[], slotOf: () => PartitionSlot, isOver = () => false) =>
    made.follow({ models, slotOf, create, isOver });
  return { tasks: made, follow, done };
}

/** Every promise that could be settled by now is. */
const settled = () => new Promise((resolve) => setImmediate(resolve));

it('starts what the charter has, and stops what it no longer has', async () => {
  const { tasks: all, follow, done } = tasks();
  await follow([named('a'), named('b')], () => slot);
  await follow([named('b')], () => ({ index: 1, of: 3 }));
  expect(done).toEqual(['start a#1 0/4', 'start b#1 0/4', 'stop a#1', 'part b#1 1/3']);
  expect(all.list().map(({ model }) => model.name)).toEqual(['b']);
});

it('lists a model that is over without running it', async () => {
  const { tasks: all, follow, done } = tasks();
  await follow([named('a')], () => slot);
  await follow(
    [named('a'), named('b')],
    () => slot,
    () => true,
  );
  expect(done).toEqual(['start a#1 0/4', 'stop a#1']);
  expect(all.list().map(({ model }) => model.name)).toEqual(['a', 'b']);
});

it('starts a model anew when its spec has changed', async () => {
  const { tasks: all, follow, done } = tasks();
  await follow([named('a')], () => slot);
  await follow([named('a', 2)], () => slot);
  expect(done).toEqual(['start a#1 0/4', 'stop a#1', 'start a#2 0/4']);
  expect(all.get('a')?.model.generation).toBe(2);
});

it('skips the charters that came while a task was stopping, but for the newest', async () => {
  const stopping = gate();
  const { follow, done } = tasks(stopping.passed);
  await follow([named('a')], () => slot);
  const first = follow([], () => slot);
  await settled();
  expect(done.at(-1)).toBe('stop a#1');
  const follows = [
    follow([named('b')], () => slot),
    follow([named('c')], () => slot),
    follow([named('d')], () => slot),
  ];
  stopping.open();
  await Promise.all([first, ...follows]);
  expect(done).toEqual(['start a#1 0/4', 'stop a#1', 'start d#1 0/4']);
});

it('starts nothing once it is told to stop, even in the middle of a charter', async () => {
  const stopping = gate();
  const { tasks: all, follow, done } = tasks(stopping.passed);
  await follow([named('a'), named('b')], () => slot);
  const following = follow([named('c')], () => slot);
  await settled();
  const stopped = all.stop();
  const late = follow([named('d')], () => slot);
  stopping.open();
  await Promise.all([following, stopped, late]);
  expect(done.filter((what) => what.startsWith('start'))).toEqual(['start a#1 0/4', 'start b#1 0/4']);
  expect(done.filter((what) => what === 'stop b#1')).toHaveLength(1);
});
