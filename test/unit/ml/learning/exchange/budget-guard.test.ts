import { describe, expect, it } from 'vitest';
import { BudgetGuard, CALM_SHARE, JUDGING_SHARE } from '../../../../../src/ml/learning/exchange/budget-guard.ts';

const OWN = Float32Array.of(1, 0);
/** The loss is the second weight. A round of training moves the weights by 0.1. */
const [HONEST, SUBTLE, FAR_GOOD, FAR_BAD] = [0, 0.4, -3, 3].map((loss) => Float32Array.of(1.1, loss));

function setUp() {
  const work = { training: 0, judging: 0 };
  const guard = new BudgetGuard({
    ends: [2],
    tolerance: 0.1,
    work: () => work,
    compare(own, merged) {
      work.judging += 1;
      return [own[1]!, merged[1]!];
    },
  });
  const train = (amount: number, loss?: number) => {
    work.training += amount;
    guard.trained(Float32Array.of(0.9, 0), OWN, loss);
  };
  const judge = (model: Float32Array | undefined, sender = 'a') =>
    guard.judge(OWN, model!, 0.5, false, 1, true, sender);
  return { guard, work, train, judge };
}

describe('BudgetGuard', () => {
  it('keeps to its budget in a flood of models, and still merges the near ones', () => {
    const { work, train, judge } = setUp();
    for (let round = 0; round < 200; round++) {
      train(1);
      for (let nth = 0; nth < 5; nth++) expect(judge(FAR_BAD, 'attacker').strength).toBe(0);
      expect(judge(HONEST).strength).toBe(1);
      expect(work.judging).toBeLessThanOrEqual(JUDGING_SHARE * work.training + 1);
    }
    expect(work.judging).toBeGreaterThan(15);
  });

  it('does not save its budget for a burst', () => {
    const { work, train, judge } = setUp();
    train(1000);
    for (let nth = 0; nth < 50; nth++) judge(FAR_BAD);
    expect(work.judging).toBeLessThanOrEqual(2);
  });

  it('skips a far model beyond the budget without blaming its sender, and keeps the next evaluation for it', () => {
    const { train, judge } = setUp();
    train(1);
    judge(HONEST);
    expect(judge(FAR_GOOD, 'b')).toMatchObject({ gain: Number.NaN, reason: expect.stringContaining('budget') });
    train(10);
    expect(judge(HONEST)).toMatchObject({ gain: Number.NaN, strength: 1 });
    expect(judge(FAR_GOOD, 'b').strength).toBe(1);
  });

  it('merges nothing unevaluated from a sender that was refused, until it has passed twice', () => {
    const { train, judge } = setUp();
    train(1);
    expect(judge(SUBTLE).gain).toBeLessThan(0);
    expect(judge(HONEST, 'b').strength).toBe(1);
    for (let passes = 0; passes < 2; passes++) {
      expect(judge(SUBTLE).strength).toBe(0);
      train(10);
      expect(judge(HONEST)).toMatchObject({ gain: 0, strength: 1 });
    }
    expect(judge(HONEST)).toMatchObject({ gain: Number.NaN, strength: 1 });
  });
});

describe('BudgetGuard in a calm fleet', () => {
  /** It ends halfway between two evaluations, with budget to spare. */
  function calm(lossAt: (round: number) => number | undefined = () => 3, all = setUp()) {
    for (let round = 0; round < 420; round++) {
      all.train(1, lossAt(round));
      all.judge(HONEST);
    }
    return all;
  }

  it('evaluates fewer models, but never stops', () => {
    expect(calm().work.judging).toBe(Math.ceil(420 * CALM_SHARE));
  });

  it('uses the whole budget among owners, and with rows of its own', () => {
    const joint = setUp();
    joint.guard.metOtherOwner();
    expect(calm(() => 3, joint).work.judging).toBeGreaterThan(40);
    expect(calm(() => undefined).work.judging).toBeGreaterThan(40);
  });

  it('refuses near poison as soon as the training loss rises, also after a steep fall', () => {
    const { train, judge } = calm((round) => (round < 400 ? 9 : 3));
    expect(judge(SUBTLE).strength).toBe(1);
    train(1, 4.2);
    expect(judge(SUBTLE).strength).toBe(0);
  });

  it('evaluates far models and new senders at once', () => {
    expect(calm().judge(FAR_BAD).gain).toBeLessThan(0);
    expect(calm().judge(SUBTLE, 'new').gain).toBeLessThan(0);
  });

  it('evaluates everybody again after a refusal', () => {
    const { train, judge } = calm();
    judge(FAR_BAD, 'b');
    train(11, 3);
    expect(judge(SUBTLE).gain).toBeLessThan(0);
  });
});
