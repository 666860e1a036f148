import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../../src/api/index.ts';
import { Guard } from '../../../../../src/ml/learning/exchange/guard.ts';
import { Participant } from '../../../../../src/ml/learning/exchange/participant.ts';
import { createStrategy, packingOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import type { Trainee } from '../../../../../src/ml/learning/exchange/trainee.ts';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';

const layout = layoutOf([{ name: 'kernel', shape: [4] }]);

/** Its loss is how far the first weight is from 10; each training brings all weights one nearer. */
const trainee: Trainee = {
  layout,
  baselineLoss: 10,
  train: (weights) => {
    weights.forEach((w, i) => {
      weights[i] = w + 1;
    });
    return { steps: 1, loss: 1 };
  },
  referenceLoss: ([first = 0]) => Math.abs(10 - first),
};

function participant(
  learning: object = {},
  guard = new Guard(trainee, { clips: false, isIid: false }),
  own = trainee,
  isDrifting = false,
  limitsGrowth = false,
): Participant {
  const { learning: chosen } = ModelSpec.parse({
    data: { source: { builtin: 'digits' }, classes: 10 },
    learning: { ...learning, compression: { bits: 32, ...(learning as { compression?: object }).compression } },
  });
  return new Participant({
    uid: 'uid-1',
    trainee: own,
    start: new Float32Array(4),
    strategy: createStrategy(chosen, layout.size),
    packing: packingOf(chosen.compression),
    guard,
    isDrifting: () => isDrifting,
    limitsGrowth,
  });
}

describe('a frame for users', () => {
  it.each([
    { strategy: 'gossip' },
    { strategy: 'gossip', compression: { partitions: 2 } },
    { strategy: 'outer', compression: { topK: '0.5' } },
    { strategy: 'federated' },
    { strategy: 'grouped' },
  ])('has all weights, and can be loaded: %o', (learning) => {
    const [validator, user] = [participant(learning), participant({ strategy: 'gossip' })];
    validator.update();
    user.adopt(validator.frame());
    expect([...user.own.flat, user.own.age]).toEqual([1, 1, 1, 1, 1]);
    for (let i = 0; i < 4; i++) user.update();
    expect(validator.blend(user.frame(), { maxShare: 0.25 })).toMatchObject({ accepted: true, age: 1 });
    expect([...validator.own.flat, validator.own.age]).toEqual([2, 2, 2, 2, 1]);
  });

  it('counts for less, the lower its age', () => {
    const [old, young] = [participant(), participant()];
    for (let i = 0; i < 9; i++) old.update();
    young.update();
    old.blend(young.frame(), { maxShare: 0.5 });
    expect(old.own.flat[0]).toBeCloseTo(9 - 0.8, 5);
  });

  it('cannot be a message of a strategy', () => {
    const [outer, parts, other] = [
      participant({ strategy: 'outer' }),
      participant({ compression: { partitions: 2 } }),
      participant({ strategy: 'outer' }),
    ];
    for (const message of [outer.message(), parts.message()]) {
      expect(other.blend(message ?? new Uint8Array(), { maxShare: 1 }).reason).toContain('does not hold all weights');
      expect(() => other.adopt(message ?? new Uint8Array())).toThrow('does not hold all weights');
    }
  });

  it('is judged by the reference set, and does not change how models of neighbours are judged', () => {
    const guard = new Guard(trainee, { clips: true, isIid: false });
    const [one, bad, fair] = [participant({}, guard), participant(), participant()];
    one.load(Float32Array.of(9.5, 0, 0, 0), 100);
    bad.load(Float32Array.of(-90, 0, 0, 0), 100);
    expect(one.blend(bad.frame(), { maxShare: 0.2 })).toMatchObject({ accepted: false, age: 100 });
    fair.load(Float32Array.of(9.4, 0, 0, 0), 100);
    const judged = () => guard.judge(Float32Array.of(9.5, 0, 0, 0), Float32Array.of(8, 0, 0, 0), 0.5, false, 1, false);
    const before = judged();
    for (let i = 0; i < 40; i++) one.blend(fair.frame(), { maxShare: 0.2 });
    expect(judged()).toEqual(before);
  });
});

describe('the served weights of a validator that drifts', () => {
  /** It starts at the best weights, and training leads away from them. */
  function drifting(): Participant {
    const one = participant({}, undefined, undefined, true);
    one.load(new Float32Array(4).fill(10), 100);
    return one;
  }

  it.each(['a merge', 'a restart'])('stay as they are while it trains alone after %s', (event) => {
    const one = drifting();
    if (event === 'a merge') expect(one.merge(drifting().message()!).accepted).toBe(true);
    for (let i = 0; i < 50; i++) one.update();
    expect([one.own.flat[0], one.average[0]]).toEqual([60, 10]);
  });

  it('follow what the fleet agrees on, even if the reference set does not', () => {
    const [one, other] = [drifting(), drifting()];
    for (let i = 0; i < 25; i++) {
      expect(one.merge(other.message()!).accepted).toBe(true);
      one.update();
      other.update();
    }
    expect(one.average[0]).toBeGreaterThan(10.5);
  });
});

describe('a model with a far greater norm', () => {
  /** The first weight of an audited validator, which was 1 at age 10, after a merge. */
  function merged(weight: number, age: number): number {
    const [audited, sender] = [participant({ strategy: 'gossip' }, undefined, trainee, false, true), participant()];
    audited.load(new Float32Array(4).fill(1), 10);
    sender.load(new Float32Array(4).fill(weight), age);
    expect(audited.merge(sender.frame()).accepted).toBe(true);
    return audited.own.flat[0]!;
  }

  it('moves the weights of an audited validator only a little', () => {
    expect(merged(9, 10)).toBeCloseTo(1.05);
  });

  it('counts fully if its age explains its norm', () => {
    expect(merged(9, 90)).toBeCloseTo(8.2);
  });
});

describe('momentum', () => {
  /** What momentum is told when a validator with weights of 6 at age 100 merges these models. */
  function followed(
    models: readonly (readonly [weight: number, age: number])[],
    { learning = {}, trust = 1, isTrained = true } = {},
  ) {
    const told: number[][] = [];
    const followMerge: Trainee['followMerge'] = (own, received, share) =>
      void told.push([own[0]!, received[0]!, share]);
    const [receiver, sender] = [participant(learning, undefined, { ...trainee, followMerge }), participant(learning)];
    receiver.load(new Float32Array(4).fill(5), 99);
    receiver.update();
    if (!isTrained) receiver.load(receiver.own.flat, 100);
    for (const [weight, age] of models) {
      sender.load(new Float32Array(4).fill(weight), age);
      expect(receiver.merge(sender.message()!, { relation: 'peer', trust }).accepted).toBe(true);
    }
    return told;
  }

  it('follows a merge as far as the sender is trusted', () => {
    expect(followed([[7, 100]])).toEqual([[6, 7, 0.5]]);
    expect(followed([[7, 100]], { trust: 0.5 })).toEqual([[6, 7, 0.25]]);
  });

  it.each<[string, ...Parameters<typeof followed>]>([
    ['a model that makes the own one worse', [[5, 100]], {}],
    ['a distant model', [[10, 100]], {}],
    ['a late model', [[7, 90]], {}],
    [
      'any of the models with which a validator catches up',
      [
        [7, 110],
        [7, 110],
      ],
      {},
    ],
    ['a model that replaces the own one', [[7, 102]], { learning: { merge: 'limited', mergeLimit: 1 } }],
    ['a model that arrives before loaded weights were trained', [[7, 100]], { isTrained: false }],
    ['the strategy outer, which has a momentum of its own', [[7, 100]], { learning: { strategy: 'outer' } }],
  ])('does not follow %s', (_, ...merges) => {
    expect(followed(...merges)).toEqual([]);
  });
});

describe('a model of another owner', () => {
  /** Merges weights of 10 with this age into weights of 8 with the age 1000. */
  function merged(age: number, provenAge: number) {
    const [ours, theirs] = [participant(), participant()];
    ours.load(new Float32Array(4).fill(8), 1000);
    theirs.load(new Float32Array(4).fill(10), age);
    ours.merge(theirs.message()!, { relation: 'peer', trust: 1, foreign: { provenAge } });
    return [ours.own.flat[0], ours.own.age];
  }

  it.each([200, 1e9])(
    'counts as much as the local one, and does not change the age, if it claims %i updates',
    (age) => {
      expect(merged(age, 0)).toEqual([9, 1000]);
    },
  );

  it('counts more up to a proven age, and not at all if it is untrained', () => {
    expect(merged(1e9, 3000)).toEqual([9.5, 3000]);
    expect(merged(0, 3000)).toEqual([8, 1000]);
  });
});
