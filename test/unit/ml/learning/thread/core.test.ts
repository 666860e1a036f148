import { describe, expect, it } from 'vitest';
import { Guard } from '../../../../../src/ml/learning/exchange/guard.ts';
import { guardOptionsOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';
import { Core } from '../../../../../src/ml/learning/thread/core/core.ts';
import type { Hooks } from '../../../../../src/ml/learning/thread/core/hooks.ts';
import type { Trainable } from '../../../../../src/ml/learning/thread/core/trainable.ts';
import { digitsSpec } from '../fleet.ts';

const layout = layoutOf([{ name: 'point', shape: [2] }]);
const spec = digitsSpec();
const lossOf = (weights: Float32Array): number => weights.reduce((sum, weight) => sum + (weight - 1) ** 2, 0);

/** A model without rows or layers. Each update halves the distance of its two weights to 1. */
const point: Trainable = {
  init: { uid: 'uid', name: 'point', spec, probeSeed: 1 },
  layout,
  validation: undefined,
  judge: () => undefined,
  steps: {
    train(weights) {
      weights.set(weights.map((weight) => (weight + 1) / 2));
      return { steps: 1, loss: lossOf(weights) };
    },
    update: (run) => run(),
  },
  exchange(train) {
    const trainee = { layout, baselineLoss: 2, train, referenceLoss: lossOf };
    return { trainee, guard: new Guard(trainee, guardOptionsOf(spec)), isDrifting: () => false };
  },
  test: (weights) => ({ loss: lossOf(weights), accuracy: Number.NaN }),
  score: (weights) => ({ loss: lossOf(weights), accuracy: Number.NaN }),
  repartition: () => undefined,
};
const coreWith = (...hooks: Hooks[]): Core => new Core(point, new Float32Array(2), hooks);

describe('the core of the training thread', () => {
  it('trains, merges, saves and restores a model that has neither rows nor layers', () => {
    const [trained, merged, restored] = [coreWith(), coreWith(), coreWith()];
    for (let update = 0; update < 10; update++) trained.update();
    expect(merged.merge(trained.message()!)).toMatchObject({ accepted: true, age: 10 });
    expect(merged.evaluate().loss).toBeLessThan(0.01);
    expect(restored.evaluate().loss).toBe(2);
    restored.load(merged.snapshot());
    expect([restored.age, restored.evaluate()]).toEqual([10, merged.evaluate()]);
  });

  it('lets a later feature wrap the steps of an earlier one', () => {
    const calls: string[] = [];
    const recording = (name: string): Hooks => ({
      steps: (inner) => ({
        ...inner,
        train(weights, age) {
          calls.push(name);
          return inner.train(weights, age);
        },
      }),
    });
    expect(coreWith(recording('earlier'), {}, recording('later')).update().age).toBe(1);
    expect(calls).toEqual(['later', 'earlier']);
  });

  it('tells features of loaded weights, but not of refused ones', () => {
    let loads = 0;
    const core = coreWith({ onLoad: () => void loads++ });
    expect(() => core.load({ ...core.snapshot(), age: -1 })).toThrow('not a number of updates');
    core.load(core.snapshot());
    expect(loads).toBe(1);
  });
});
