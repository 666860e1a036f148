import { expect, it } from 'vitest';
import { EncoderScheduler } from '../../../../src/ml/inference/scheduler/encoder-scheduler.ts';
import { timeShare } from '../../../../src/ml/inference/scheduler/time-share.ts';

it('shares a batch among the requests for one adapter, and lets others go before their rest', () => {
  const scheduler = new EncoderScheduler();
  scheduler.add({ encoder: 0, adapter: 0, inputs: ['a', 'aaa', 'aa'] });
  scheduler.add({ encoder: 0, adapter: 1, inputs: ['b'] });
  scheduler.add({ encoder: 0, adapter: 0, inputs: ['c'] });
  const step = () => {
    const batch: unknown[] = [];
    const size = () => ({ inputs: batch.length, tokens: 700 * batch.length });
    const served = Array.from(scheduler.schedule(size), ([request, index]) => {
      batch.push(request.inputs[index]);
      return request;
    });
    for (const request of new Set(served)) scheduler.update(request);
    return batch;
  };
  expect([step(), step(), step()]).toEqual([['aaa', 'c', 'aa'], ['b'], ['a']]);
  expect(scheduler.requests).toEqual([]);
});

it('gives two queues equal time, and not equal numbers of steps', async () => {
  let time = 0;
  const steps: number[] = [];
  const queue = (duration: number) => ({
    get hasWork() {
      return time < 12;
    },
    step() {
      time += duration;
      steps.push(duration);
    },
  });
  await timeShare(
    queue(3),
    queue(1),
    () => time,
    async () => undefined,
  )();
  expect(steps).toEqual([3, 1, 1, 1, 3, 1, 1, 1]);
});
