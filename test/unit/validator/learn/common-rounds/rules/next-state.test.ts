import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { MAX_LOSS } from '../../../../../../src/api/index.ts';
import { keepsPlain } from '../../../../../../src/validator/learn/loops/common-rounds/rules/defence.ts';
import { nextState } from '../../../../../../src/validator/learn/loops/common-rounds/rules/next-state.ts';
import { openingState } from '../../../../../../src/validator/learn/loops/common-rounds/rules/opening.ts';
import { MAX_ROWS, type Part } from '../../../../../../src/validator/learn/loops/common-rounds/rules/parts.ts';
import { sum } from '../../../../../../src/validator/learn/loops/common-rounds/rules/shares.ts';
import {
  digestsOf,
  firstState,
  hasEnded,
  idOf,
  type RunRules,
  type State,
  stateSchema,
} from '../../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { progressOf } from '../../../../../../src/validator/learn/loops/common-rounds/status.ts';

const FLEET: RunRules = {
  ...{ steps: 1, everyAge: 1, rounds: 100, comparesOften: false, keepsBest: false, patience: 2, minDelta: undefined },
  ...{ stopsEarly: true, shortens: true, maxShare: 1, distrusted: 0 },
};
const JOINT: RunRules = { ...FLEET, maxShare: 0.5, distrusted: 1 };

// The model has one weight, which stands in its digest. The weights of a part are its change.
const digestOf = (value: number): string => Buffer.from(Float64Array.of(value, 0, 0, 0).buffer).toString('hex');
const weightOf = ({ digest }: { digest: string }): number => Buffer.from(digest, 'hex').readDoubleLE();
const startAt = (age: number, weight = 0): State => firstState({ digest: digestOf(weight), age });
const FIRST = startAt(0);

const next = (last: State, parts: readonly Part[], rules = FLEET): Promise<State> =>
  nextState(last, parts, rules, async (terms) => ({
    digest: digestOf(weightOf(last.result) + sum(terms.map((term) => term.factor * weightOf(term)))),
  }));
const trained = (changes: readonly number[], rows: readonly number[] = [], names = 'abcd'): Part[] =>
  changes.map((change, at) => ({
    name: names[at]!,
    weights: digestOf(change),
    length: Math.abs(change),
    rows: rows[at] ?? 10,
  }));
const measured = (result: number, rival: number, names = 'abcd'): Part[] =>
  [...names].map((name) => ({ name, length: 0, losses: { result, rival } }));

/** Two members train a first round, and then one for each of these losses. The best weights have a loss of 1. */
async function stateAfter(results: readonly number[], rules = FLEET, more: Partial<Part> = {}): Promise<State> {
  let state = FIRST;
  for (const result of [1, ...results])
    state = await next(
      state,
      trained([1, 1]).map((part) => ({ ...part, losses: { result, rival: 1 }, ...more })),
      rules,
    );
  return state;
}

test('the figures of members that sit rounds out count by their rows', async () => {
  const rules = { ...FLEET, rounds: 3, stopsEarly: false, everyAge: 5 };
  let state = FIRST;
  for (const rows of [
    [60, 30, 10],
    [0, 0, 10],
    [60, 30, 0],
  ])
    state = await next(state, trained([1, 1, 1], rows), rules);
  const losses = [10, 20, 100].flatMap((loss, at) => measured(loss, loss, 'abc'[at]));
  expect((await next(state, losses, rules)).best?.loss).toBeCloseTo(0.6 * 10 + 0.3 * 20 + 0.1 * 100, 9);
});

describe('the average', () => {
  test('counts rows as they are in a fleet, and leaves out a member with none', async () => {
    const state = await next(FIRST, trained([1, 11, 1000], [9000, 1000, 0]));
    expect(weightOf(state.result)).toBeCloseTo(2, 12);
    expect(state.result).toMatchObject({ age: 1, members: ['a', 'b'] });
    expect(state.members[2]).toEqual({ name: 'c', rounds: 0, share: 0 });
  });

  test('limits the seats of an owner together, and names the owner', async () => {
    const state = await next(FIRST, trained([4, 8, 1], [30, 10, 10], 'aab'), JOINT);
    expect(weightOf(state.result)).toBeCloseTo(3, 12);
    expect(state.members.map(({ limited }) => limited)).toEqual([true, undefined]);
  });

  test('leaves out numbers that are not finite, and names their sender', async () => {
    const state = await next(FIRST, trained([2, Number.NaN, Number.POSITIVE_INFINITY]));
    expect(weightOf(state.result)).toBe(2);
    expect(state.members.map(({ refused }) => refused)).toEqual([undefined, 1, 1]);
  });

  test('remembers an absent member', async () => {
    const { members } = await next(await stateAfter([]), trained([1]));
    expect(members.map(({ rounds }) => rounds)).toEqual([2, 1]);
  });
});

describe('a far change', () => {
  test.each([
    ['counts fully if it does little harm', measured(1, 1.09), -24, undefined],
    ['stays shortened if it does harm', measured(1, 1.11), 0.5, 1],
    ['stays shortened if nobody can measure the results', measured(MAX_LOSS, MAX_LOSS), 0.5, 1],
  ])('%s', async (_, figures, weight, shortened) => {
    const state = await next(await next(FIRST, trained([1, 1, 1, -99])), figures);
    expect(weightOf(state.result)).toBeCloseTo(weight, 12);
    expect([state.result.age, state.contest, state.members[3]!.shortened]).toEqual([1, undefined, shortened]);
  });

  test.each([
    ['abcd', [1.05, 1, 1, 1], true],
    ['abcd', [1.5, 1.5, 1.5, 0.5], false],
    ['acd', [1, 9, 1, 1], true],
  ])('of most owners (%s) is judged by all: with the plain losses %j it counts fully: %s', (far, rivals, isKept) => {
    const figures = rivals.map((rival, at) => ({ name: 'abcd'[at]!, share: 0.25, result: 1, rival }));
    expect(keepsPlain(figures, [...far], true)).toBe(isKept);
  });

  test('counts fully with code that reports no figure, and is still shortened if one shows harm', async () => {
    const rules = { ...FLEET, needsNoFigures: true };
    const contested = await next(FIRST, trained([1, 1, 1, -99]), rules);
    expect(weightOf((await next(contested, measured(MAX_LOSS, MAX_LOSS), rules)).result)).toBe(-24);
    expect(weightOf((await next(contested, measured(-0.9, -0.7), rules)).result)).toBeCloseTo(0.5, 12);
  });

  test.each([-1, -99])('of %i with false rows is shortened to what another owner counts', async (change) => {
    const { result } = await next(FIRST, trained([change, 1, 1, 1], [MAX_ROWS]), JOINT);
    expect(weightOf(result)).toBeCloseTo(2 / 4, 12);
  });

  test.each([
    ['among two members', trained([1, 99]), FLEET],
    ['at a member with most rows, if nothing limits its share', trained([99, 1, 1], [990]), { ...JOINT, maxShare: 1 }],
    ['for rows alone in a fleet', trained([1, 1, 1, 1], [30]), FLEET],
    ['with clip: none', trained([1, 1, 99]), { ...FLEET, shortens: false }],
  ])('does not exist %s', async (_, parts, rules) => {
    expect((await next(FIRST, parts, rules)).contest).toBeUndefined();
  });
});

describe('the opening', () => {
  const open = (states: readonly State[], rules = JOINT, names = 'abcd') =>
    openingState(
      states.map((state, at) => ({ name: names[at]!, state })),
      rules,
    );

  test('takes the most advanced start in a fleet', () => {
    expect(open([FIRST, startAt(9), FIRST], FLEET)).toEqual({ ...startAt(9), round: 1 });
  });

  test('does not follow one owner, however many seats it has', () => {
    expect(open([startAt(9), startAt(9), FIRST, FIRST], JOINT, 'aabc')?.result.age).toBe(0);
  });

  test('takes the first weights that most have', () => {
    expect(weightOf(open([1, 2, 2, 3].map((weight) => startAt(0, weight)))!.result)).toBe(2);
  });

  test('does not let one owner end a run whose first weights differ', () => {
    expect(open([{ ...FIRST, isOver: true }, startAt(0, 1), startAt(0, 2)])).toEqual({ ...startAt(0, 1), round: 1 });
  });

  const counted = (age: number, weight = age): State => ({
    ...{ ...startAt(age, weight), round: age, firstAge: 0, steps: 1 },
    members: [{ name: 'a', rounds: age, share: 1 }],
  });
  const ended = (state: State): State => ({
    ...{ ...state, isOver: true, best: { ...state.result, digest: digestOf(666), loss: 0 } },
    members: [
      { name: 'a', rounds: 99, shortened: 99 },
      { name: 'nobody', rounds: 1 },
    ],
  });
  const start = (name: string, state: State, decided?: State, isSameRun = true) => ({
    ...{ name, state, decided: decided && { state: decided, isSameRun } },
  });

  test.each([
    ['weights of an age between', start('c', ended(counted(14, 666)), counted(14))],
    ['weights of a later age', start('c', ended(counted(99, 666)), counted(15))],
    ['a later age for proven weights', start('c', counted(99, 3), counted(3))],
    ['the end of the run for the latest weights', start('c', ended(counted(15)), counted(15))],
    ['the true end of an earlier run', start('c', ended(counted(5)), ended(counted(5)))],
  ])('takes the latest proven start, and not %s from one owner', (_, lie) => {
    const honest = [start('a', counted(15), counted(15)), start('b', counted(10), counted(10))];
    for (const starts of [
      [lie, ...honest],
      [...honest, lie],
    ])
      expect(openingState(starts, JOINT)).toEqual({ ...counted(15), round: 1 });
  });

  test('takes weights and counts, and not the end, from the decision of another run', () => {
    const starts = [
      start('c', ended(counted(14, 666))),
      start('a', counted(15), counted(15), false),
      start('b', counted(10)),
    ];
    expect(openingState(starts, JOINT)).toEqual({ ...counted(15), round: 1 });
    const over = { ...counted(15), isOver: true } as const;
    expect(openingState([start('a', over, over, false), ...starts.slice(2)], JOINT)?.isOver).toBeUndefined();
  });

  test.each([0, 3, 15, 99])(
    'does not go back to the weights of a new owner that a liar copies at the age %i',
    (age) => {
      const starts = [
        start('c', counted(age, 7)),
        start('b', counted(0, 7)),
        start('a', counted(15), counted(15), false),
      ];
      expect(openingState(starts, JOINT)).toEqual({ ...counted(15), round: 1 });
    },
  );

  test.each([
    [[40, 45], 45, true],
    [[45, 45, 45], 46, true],
    [[40, 45], 45, false],
  ])('goes back with owners of the ages %j, and not to a decision of the age %i', (ages, age, isSameRun) => {
    const back = ages.map((one, at) => start('abd'[at]!, { ...counted(one, 7), hasGoneBack: true }));
    expect(weightOf(openingState([start('c', counted(age), counted(age), isSameRun), ...back], JOINT)!.result)).toBe(7);
  });

  test('takes nothing but the weights from one owner where no start has a proof', () => {
    const state = openingState(
      [start('c', ended(counted(14))), start('a', counted(15)), start('b', counted(10))],
      JOINT,
    );
    expect(state).toEqual({ ...counted(14), round: 1, members: [{ name: 'a', rounds: 15, share: 1 }] });
  });
});

describe('the end', () => {
  test.each([
    [0.5, 2],
    [2, 1],
  ])('keeps the last result, and with a loss of %f the best is that of round %i', async (loss, age) => {
    const state = await next(await stateAfter([1]), measured(loss, 1));
    expect(state).toMatchObject({ isOver: true, due: { age: 2 }, best: { age } });
  });

  test('comes after the planned rounds, even if members train on', async () => {
    expect(await stateAfter([1, 1], { ...FLEET, rounds: 2 })).toMatchObject({ isOver: true, result: { age: 2 } });
  });

  test('comes when only one of four owners trains on', async () => {
    expect((await next(await stateAfter([]), [...trained([1]), ...measured(1, 1, 'bcd')], JOINT)).isOver).toBe(true);
  });

  test('makes no version of weights that were never trained', async () => {
    expect(await next(FIRST, measured(1, 1))).toEqual({ ...FIRST, round: 1, isOver: true });
  });

  test('is chosen without a large member that cannot measure', async () => {
    const last = await next(await stateAfter([1]), trained([1, 1], [90]));
    const { best } = await next(last, [...measured(MAX_LOSS, MAX_LOSS, 'a'), ...measured(0.5, 1, 'b')]);
    expect(best).toMatchObject({ age: 3, loss: 0.5 });
  });

  test.each([
    ['comes when the patience is over', [1, 1, 1], 0, true],
    ['does not come before', [1, 1], 0, false],
    ['is put off by a better loss', [1, 0.5, 1], 0, false],
    ['is put off by new rows', [1, 1, 1], 2, false],
    ['is not put off by rows of the far future', [1, 1, 1], 1e9, true],
  ])('at a plateau %s', async (_, losses, rowsAge, isEnd) => {
    expect(hasEnded(await stateAfter(losses, FLEET, { rowsAge }), FLEET)).toBe(isEnd);
  });
});

test('whatever members send, each state is valid, keeps its name when it is read, and has finite weights', async () => {
  const loss = fc.constantFrom(0, Number.MIN_VALUE, 0.3, 1, MAX_LOSS - 1, MAX_LOSS);
  const part = fc
    .record(
      {
        name: fc.constantFrom(...'abcdef'),
        change: fc.oneof(fc.float(), fc.constantFrom(0, 1, -3e38, Number.NaN, Number.POSITIVE_INFINITY)),
        rows: fc.constantFrom(0, 1, 7, MAX_ROWS),
        losses: fc.record({ result: loss, rival: loss }),
        rowsAge: fc.constantFrom(0, 3, 1e15),
      },
      { requiredKeys: ['name'] },
    )
    .map(
      ({ change, ...rest }): Part => ({
        ...rest,
        length: Math.abs(change ?? 0),
        ...(change !== undefined && { weights: digestOf(change) }),
      }),
    );
  await fc.assert(
    fc.asyncProperty(fc.array(fc.array(part)), fc.constantFrom(FLEET, JOINT), async (rounds, rules) => {
      let state = FIRST;
      for (const parts of rounds) {
        state = await next(state, parts, rules);
        expect(idOf(stateSchema.parse(state))).toBe(idOf(state));
        expect(Math.abs(weightOf(state.result))).toBeLessThan(1e40);
      }
    }),
    { numRuns: 300 },
  );
});

test('the best weights have the loss that they had when they were last compared', async () => {
  const state = await stateAfter([0.5]);
  const parts = trained([1, 1]).map((part) => ({ ...part, losses: { result: 9, rival: 3 } }));
  expect((await next(state, parts)).best).toEqual({ ...state.best, loss: 3 });
});

test('the status names the round in which a server optimizer began with new moments', () => {
  const afterSeven = (steps: number) =>
    progressOf({ ...startAt(7), firstAge: 0, moments: { first: digestOf(1), steps } }, FLEET, { voters: [] } as never);
  expect([7, 2].map((steps) => afterSeven(steps).optimizerBeganAgain)).toEqual([undefined, 6]);
});

describe('new rows', () => {
  const RULES = { ...FLEET, comparesOften: true, recalls: true };
  const newRows = (state: State): Part[] =>
    trained([1, 1]).map((part) => ({ ...part, rowsAge: state.result.age, losses: { result: 2, rival: 1 } }));
  /** A run that has ended with these best weights. */
  const endedWith = (weight: number, last = FIRST): State => {
    const age = last.result.age + 10;
    const result = { digest: digestOf(99), age, members: ['a', 'b'] };
    const best = { digest: digestOf(weight), age: age - 5, members: [`of ${weight}`], loss: 1 };
    return { ...last, result, comparedAge: age, best, due: { ...result, loss: 2 } };
  };

  /** Plays the contests on rows that are suited best by one weight. */
  async function settled(first: State, suited: number): Promise<State> {
    const lossOf = (weights: { digest: string }): number => 1 + Math.abs(weightOf(weights) - suited);
    let state = first;
    while (state.contest !== undefined) {
      expect(digestsOf(stateSchema.parse(state))).toEqual(
        expect.arrayContaining(state.untried!.map(({ digest }) => digest)),
      );
      state = await next(state, measured(lossOf(state.result), lossOf(state.contest), 'ab'), RULES);
    }
    return state;
  }

  /** Each export has given these best weights, and then come rows that `suited` suits. */
  async function afterExports(exports: readonly number[], suited: number): Promise<State> {
    let state = FIRST;
    for (const [at, weight] of exports.entries()) {
      const ended = endedWith(weight, state);
      state = await settled(await next(ended, newRows(ended), RULES), exports[at + 1] ?? suited);
      expect(state.result.age).toBe(ended.result.age + 1);
    }
    return state;
  }

  test.for([
    [[1], 5, 1],
    [[1, 2], 3, 2],
    [[1, -5], 1, 1],
    [[1, -5, -6, -7], 1, 1],
    [[1, -5, -6, -7, -8], 1, -5],
  ] as const)('after best weights of %j, those that %d suits go on from %d', async ([exports, suited, wanted]) => {
    const { result, untried } = await afterExports(exports, suited);
    expect([weightOf(result), result.members, untried]).toEqual([wanted, [`of ${wanted}`], undefined]);
  });

  test('in the middle of a run keep its progress, unless the best weights suit them better', async () => {
    const { due: _due, ...running } = endedWith(1);
    const state = await next(running, newRows(running), RULES);
    expect(weightOf((await settled(state, 90)).result)).toBe(100);
    expect(weightOf((await settled(state, 0)).result)).toBe(1);
  });

  test('have earlier weights tried after the contest of a far change', async () => {
    const { due: _due, ...running } = endedWith(1);
    const parts = trained([1, 1, 50]).map((part) => ({ ...part, rowsAge: 10 }));
    const state = await next(running, parts, RULES);
    expect(state.contest?.far).toEqual(['c']);
    expect((await next(state, measured(1, 1, 'abc'), RULES)).contest).toEqual({ digest: digestOf(1), far: [] });
  });

  test('bring back no weights that only one of three owners praises', async () => {
    const ended = endedWith(2, await afterExports([1], 2));
    const state = await next(ended, newRows(ended), { ...JOINT, recalls: true });
    const judged = await next(
      { ...state, members: trained([1, 1, 1]).map(({ name }) => ({ name, rounds: 1, share: 1 / 3 })) },
      [...measured(1, 1.1, 'ab'), ...measured(1000, 0, 'c')],
      JOINT,
    );
    expect([weightOf(state.contest!), weightOf(judged.result)]).toEqual([1, 2]);
  });

  test('keep no earlier weights for code', async () => {
    const ended = endedWith(1);
    expect(await next(ended, newRows(ended), FLEET)).not.toHaveProperty('earlier');
  });
});
