import type { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import { eventually, Flock } from './flock.ts';
import { answering, smallModels } from './small-models.ts';

it('trains nine small models in one thread, and goes on without a problem when that ends', async () => {
  const training: Worker[] = [];
  const onWorker = (worker: Worker) => worker.threadName === 'training' && training.push(worker);
  process.on('worker', onWorker);
  onTestFinished(() => void process.off('worker', onWorker));
  await using flock = await Flock.make();
  const bird = await flock.hatch('tern');
  const models = smallModels(9, 200);
  await flock.charter([bird.member], models);
  const { running } = await flock.start(bird);
  const seen = async (): Promise<{ age: number; problem?: unknown }[]> => (await flock.status('tern')).models;
  const olderThan = (least: number) =>
    eventually(`all models to be older than ${least}`, 60, async () => {
      const all = await seen();
      expect(all.filter(({ problem }) => problem !== undefined)).toEqual([]);
      return all.filter(({ age }) => age > least).length === models.length || undefined;
    });
  await olderThan(0);
  expect(training).toHaveLength(1);

  await answering(running.url, models);
  await training[0]!.terminate();
  await olderThan(Math.max(...(await seen()).map(({ age }) => age)));
  // One for the suspect, and one for the others.
  expect(training).toHaveLength(3);
});
