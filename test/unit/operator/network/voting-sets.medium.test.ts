import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { EVERY, VotingFleet } from './voting-fleet.ts';

const numbers = (count: number, first = 0) => Array.from({ length: count }, (_, n) => first + n);

/** A fleet whose versions are certified with a voting set. */
function fleetOf(count: number, liar?: number): VotingFleet {
  const fleet = new VotingFleet();
  for (const n of numbers(count)) fleet.join(n, n === liar);
  fleet.settle(20);
  expect(fleet.lastSet).toBe(fleet.wanted);
  return fleet;
}

describe('voting sets', () => {
  it('begin two heights ahead, when all validators understand them', () => {
    const fleet = new VotingFleet();
    for (const n of numbers(4)) fleet.join(n);
    fleet.plan();
    for (const n of numbers(4)) fleet.obey(n);
    fleet.report(0, { votes: 1 });
    for (const n of [1, 2, 3]) fleet.report(n);
    expect([fleet.plan(), fleet.lastSet]).toEqual([false, undefined]);
    fleet.report(0);
    expect([fleet.plan(), fleet.newest?.models[0]?.voting]).toEqual([true, [{ from: 2 * EVERY, set: '' }]]);
    fleet.settle(3);
    expect(fleet.newest?.models[0]?.voting).toEqual([{ from: 2 * EVERY, set: fleet.wanted }]);
  });

  it('need no new charter while the validators stay the same', () => {
    const fleet = fleetOf(4);
    const charters = fleet.charters.length;
    fleet.settle(50);
    expect(fleet.charters).toHaveLength(charters);
  });

  it.each<[string, (fleet: VotingFleet) => void, number]>([
    ['grows from 4 to 12', (fleet) => numbers(8, 4).forEach((n) => void fleet.join(n)), 4],
    ['shrinks from 12 to 4', (fleet) => numbers(8, 4).forEach((n) => void fleet.leave(n)), 12],
    [
      'replaces all validators but one',
      (fleet) =>
        numbers(3).forEach((n) => {
          fleet.leave(n);
          fleet.join(n + 4);
        }),
      4,
    ],
  ])('follow a fleet that %s', (_, change, count) => {
    const fleet = fleetOf(count);
    change(fleet);
    fleet.settle(20);
    expect(fleet.lastSet).toBe(fleet.wanted);
  });

  it.each([
    ['as soon as it trains on', false, [1, 2]],
    ['at once if its runs have an end', true, [2, 3]],
  ])('follow a second change of the validators of a finished model %s', (_, hasEnd, voters) => {
    const fleet = fleetOf(2);
    fleet.hasEnd = hasEnd;
    const { age } = fleet;
    for (const n of [0, 1]) {
      fleet.leave(n);
      fleet.join(n + 2);
      for (let round = 0; round < 10; round++) {
        fleet.settle(1);
        fleet.age = age;
      }
    }
    expect([fleet.voters, fleet.isChanging]).toEqual([voters, !hasEnd]);
    fleet.settle(20);
    expect([fleet.voters, fleet.isChanging]).toEqual([[2, 3], false]);
  });

  it('follow a fleet that has lost a node', () => {
    const fleet = fleetOf(4);
    fleet.join(4);
    fleet.settle(20, [3]);
    expect(fleet.lastSet).toBe(fleet.wanted);
  });

  it('do not count a new validator before it has reported', () => {
    const fleet = fleetOf(4);
    const before = fleet.lastSet;
    fleet.join(4);
    fleet.settle(20, [4]);
    expect([fleet.lastSet, fleet.isChanging]).toEqual([before, false]);
  });

  it('leave out a validator that has provably voted twice', () => {
    const fleet = fleetOf(4);
    fleet.convict(3);
    fleet.settle(20);
    expect([fleet.voters, fleet.isChanging]).toEqual([[0, 1, 2], false]);
  });

  it.each([
    ['a third of the weight has voted twice', 6, [4, 5]],
    ['all have voted twice', 4, numbers(4)],
  ])('stay as they are when %s, since a few must not decide alone', (_, count, guilty) => {
    const fleet = fleetOf(count);
    for (const n of guilty) fleet.convict(n);
    fleet.settle(20);
    expect(fleet.voters).toEqual(numbers(count));
  });

  it('do not take the reports of an earlier change for those of the present one', () => {
    const fleet = fleetOf(4);
    const join = (n: number) => {
      fleet.join(n);
      fleet.plan();
      fleet.obey(n);
      fleet.report(n);
      fleet.plan();
      expect(fleet.isChanging).toBe(true);
    };
    join(4);
    for (const n of numbers(4)) fleet.obey(n);
    for (const n of numbers(4)) fleet.report(n);
    fleet.leave(4);
    fleet.plan();
    expect(fleet.isChanging).toBe(false);
    join(5);
    expect([fleet.plan(), fleet.lastSet]).toEqual([false, '']);
  });

  it('wait for ages that were reported after the signers of an old set have stopped', () => {
    const fleet = fleetOf(12);
    for (const n of numbers(8, 4)) fleet.leave(n);
    fleet.stopLeaving();
    const old = { uid: 'uid-1', age: fleet.age, loss: null, accuracy: null, divergence: null, underCharter: 1 };
    for (let round = 0; round < 10; round++) {
      fleet.plan();
      for (const n of numbers(4)) fleet.obey(n);
      for (const n of numbers(4)) fleet.report(n, { models: [old] });
    }
    expect(fleet.lastSet).toBe('');
    fleet.settle(20);
    expect(fleet.lastSet).toBe(fleet.wanted);
  });

  it('are neither delayed nor moved far away by a liar', () => {
    const fleet = fleetOf(4, 0);
    fleet.join(4);
    for (let round = 0; round < 20; round++) {
      const age = round % 2 === 0 ? 1e12 : 0;
      const models = [{ uid: 'uid-1', age, loss: null, accuracy: null, divergence: null }];
      fleet.report(0, { models, closed: [{ uid: 'uid-1', from: age }], charterSeq: 1e9 });
      fleet.settle(1, [0]);
    }
    expect(fleet.lastSet).toBe(fleet.wanted);
    expect(fleet.newest?.models[0]?.voting?.at(-1)?.from).toBeLessThanOrEqual(fleet.age);
  });

  it('never count a height in two ways, whatever arrives when, and follow the fleet in the end', () => {
    const acts = [
      'obey',
      'vote',
      'report',
      'obey',
      'vote',
      'report',
      'plan',
      'plan',
      'plan',
      'grow',
      'replace',
      'stop',
      'lie',
    ];
    const step = fc.record({
      act: fc.constantFrom(...acts),
      group: fc.oneof(fc.constantFrom(numbers(12), numbers(6), numbers(6, 6)), fc.subarray(numbers(12))),
      by: fc.nat(3),
    });
    fc.assert(
      fc.property(
        fc.integer({ min: 4, max: 8 }),
        fc.array(step, { maxLength: 100, size: 'max' }),
        fc.boolean(),
        (count, steps, hasEnd) => {
          const fleet = fleetOf(count, 0);
          fleet.hasEnd = hasEnd;
          for (const { act, group, by } of steps) {
            if (act === 'obey') for (const n of group) fleet.obey(n);
            else if (act === 'vote') for (const n of group) fleet.vote(n, by);
            else if (act === 'report') for (const n of group) fleet.report(n);
            else if (act === 'plan') fleet.plan();
            else if (act === 'grow') fleet.age += (EVERY / 2) * by;
            else if (act === 'stop') fleet.stopLeaving();
            else if (act === 'lie') fleet.report(0, { charterSeq: 1e9, closed: [{ uid: 'uid-1', from: by * EVERY }] });
            else {
              for (const n of numbers(11, 1)) if (!fleet.members.includes(n) && group.includes(n)) fleet.join(n);
              for (const n of fleet.members)
                if (n > 0 && !group.includes(n) && fleet.members.length > 4) fleet.leave(n);
            }
          }
          fleet.settle(40);
          for (let height = EVERY; height <= fleet.age + EVERY; height += EVERY) {
            expect(fleet.decidersOf(height).length, `ways to count height ${height}`).toBeLessThanOrEqual(1);
          }
          expect(fleet.lastSet).toBe(fleet.wanted);
        },
      ),
      { numRuns: 300 },
    );
  });
});
