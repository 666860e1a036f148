import { expect, it } from 'vitest';
import { BestWeights } from '../../../../../src/ml/learning/thread/core/best-weights.ts';
import { digitsSpec, engine } from '../fleet.ts';

it('keeps a copy of the weights with the lowest loss', () => {
  const tracker = new BestWeights({ lossOf: ([loss]) => loss!, rows: 1, batchSize: 32 });
  const weights = new Float32Array(1);
  [Number.NaN, 3, 1, 2, Number.NaN].forEach((loss, i) => {
    tracker.observe(weights.fill(loss), 10 * (i + 1));
  });
  expect(tracker.best).toEqual({ flat: Float32Array.of(1), age: 30, loss: 1 });
});

it('validates a young model after each update, and later for about a tenth of the training time', () => {
  const ages: number[] = [];
  const tracker = new BestWeights({ lossOf: ([age]) => ages.push(age!), rows: 960, batchSize: 32 });
  for (let age = 10; age <= 3000; age += 10) tracker.observe(Float32Array.of(age), age);
  expect(ages.slice(0, 5)).toEqual([10, 20, 30, 40, 50]);
  expect(ages.at(-1)! - ages.at(-2)!).toBe(100);
});

it('does not validate the best weights a second time', () => {
  let evaluations = 0;
  const tracker = new BestWeights({ lossOf: () => ++evaluations, rows: 1, batchSize: 32 });
  tracker.observe(Float32Array.of(1, 2), 1);
  expect(tracker.lossOf(Float32Array.of(1, 2))).toBe(1);
  expect(tracker.lossOf(Float32Array.of(1, 3))).toBe(2);
});

it('validates on demand only the newest weights, and those once', () => {
  const validated: number[] = [];
  const lossOf = ([loss = 0]: Float32Array): number => (validated.push(loss) ? loss : 0);
  const tracker = new BestWeights({ lossOf, rows: 1, batchSize: 1, gap: 1, isOnDemand: true });
  const weights = new Float32Array(1);
  for (const age of [1, 2, 3]) tracker.observe(weights.fill(age), age);
  expect([tracker.best?.age, tracker.best?.age]).toEqual([3, 3]);
  tracker.observe(weights.fill(4), 4);
  expect(tracker.best).toEqual({ flat: Float32Array.of(3), age: 3, loss: 3 });
  expect(validated).toEqual([3, 4]);
});

it('are never the untrained weights, which the running average still is after the first update', async () => {
  const one = await engine({ spec: digitsSpec({ learning: { earlyStopping: {} } }) });
  const { tensors } = one.snapshot();
  one.update();
  expect(one.snapshot().tensors).toEqual(tensors);
  expect(one.best(Number.POSITIVE_INFINITY)).toBeUndefined();
  one.update();
  expect(one.best(Number.POSITIVE_INFINITY)).toMatchObject(one.snapshot());
  one.dispose();
});
