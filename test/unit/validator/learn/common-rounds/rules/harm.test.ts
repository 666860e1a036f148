import { describe, expect, test } from 'vitest';
import { lossesWithClassBias } from '../../../../../../src/ml/learning/task/class-bias.ts';
import { MAX_HARM, verdictsOn } from '../../../../../../src/validator/learn/loops/common-rounds/rules/harm.ts';
import { nextState } from '../../../../../../src/validator/learn/loops/common-rounds/rules/next-state.ts';
import type { Part } from '../../../../../../src/validator/learn/loops/common-rounds/rules/parts.ts';
import {
  firstState,
  type RunRules,
  type State,
  stateSchema,
} from '../../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';

const DIGEST = '0'.repeat(64);
const RULES: RunRules = {
  ...{
    steps: 1,
    everyAge: 1000,
    rounds: 1000,
    comparesOften: false,
    keepsBest: false,
    patience: 2,
    minDelta: undefined,
  },
  ...{ stopsEarly: false, shortens: true, maxShare: 0.5, distrusted: 1 },
};
const FIRST = firstState({ digest: DIGEST, age: 0 });

/** In each round, these judges find this harm in the change of the last owner. */
async function judged(
  rounds: number,
  harm: number,
  judges: string,
  { owners = 'abcd', state = FIRST, rules = RULES, blind = '', rows = [] as readonly number[] } = {},
): Promise<State> {
  const parts = [...owners].map(
    (name, at): Part => ({
      name,
      weights: DIGEST,
      length: 1,
      rows: rows[at] ?? 10,
      verdicts: [{ name: owners.at(-1)!, harm: judges.includes(name) ? harm : -Number(!blind.includes(name)) || 0 }],
    }),
  );
  let last = state;
  for (let round = 0; round < rounds; round++)
    last = stateSchema.parse(await nextState(last, parts, rules, async () => ({ digest: DIGEST })));
  return last;
}
const lastShare = ({ members }: State): number | undefined => members.at(-1)?.share;

describe('harm', () => {
  test('that all others find adds up, lowers the share, and then ends it', async () => {
    const states = await Promise.all([2, 3, 4, 6].map((rounds) => judged(rounds, 70, 'abc')));
    expect(states.map(lastShare)).toEqual([0.25, 0.125, 0, 0]);
    expect(states[3]).toMatchObject({
      result: { members: [...'abc'] },
      members: [{}, {}, {}, { rounds: 3, lowered: 4, trust: 0 }],
    });
  });

  test('is forgiven slowly, and sooner for changes that help', async () => {
    const state = await judged(6, 70, 'abc');
    const later = await Promise.all([
      judged(20, 0, '', { state }),
      judged(90, 0, '', { state }),
      judged(20, -20, 'abc', { state }),
    ]);
    expect(later.map(lastShare)).toEqual([0, 0.25, 0.25]);
    expect(later[2]!.members.at(-1)).not.toHaveProperty('trust');
  });

  test('is not soon forgiven by judges that cannot tell', async () => {
    expect(lastShare(await judged(10, 2, 'abc', { state: await judged(3, 70, 'abc') }))).toBeCloseTo(0.25 * 0.5, 1);
  });

  test.each(['abnd', 'and'])('stays when an owner joins, among %s', async (owners) => {
    const state = await judged(6, 70, 'ab', { owners: 'abd' });
    const { members } = await judged(3, 0, '', { state, owners });
    expect(members.find(({ name }) => name === 'd')).toMatchObject({ share: 0, trust: 0 });
  });

  test.each([
    ['abc', 'a', false],
    ['abc', 'ab', true],
    ['abcd', 'ab', false],
    ['abcdefgh', 'abcd', false],
    ['abcdefgh', 'abcde', true],
  ])('among %s that %s find counts: %s', async (owners, judges, counts) => {
    expect(lastShare(await judged(5, MAX_HARM, judges, { owners })) === 0).toBe(counts);
  });

  test.each([
    ['abcd', 'ab', 'c', true],
    ['abcd', 'a', 'bc', false],
    ['abc', 'a', 'b', false],
  ])('among %s that %s find, while %s can tell nothing, counts: %s', async (owners, judges, blind, counts) => {
    expect(lastShare(await judged(5, MAX_HARM, judges, { owners, blind })) === 0).toBe(counts);
  });

  test.each([
    ['abcd', [20, 10, 3], 'ab', 9, true],
    ['abcd', [20, 10, 3], 'ab', 2, false],
    ['abcd', [20, 10, 4], 'ab', 9, false],
    ['abcd', [1e12, 10, 10], 'a', 9, false],
    ['abc', [20, 1], 'a', 9, false],
    ['abcdefg', [1e12, 1e12], 'ab', 9, false],
  ])(
    'among %s with the rows %j, that %s find in %i rounds, counts: %s',
    async (owners, rows, judges, rounds, counts) => {
      const { members } = await judged(rounds, 100, judges, { owners, rows });
      expect(members.at(-1)?.trust).toBe(counts ? 0 : undefined);
    },
  );

  test('goes on to lower a share that is lowered already, even if it is small', async () => {
    expect(lastShare(await judged(5, 15, 'abc', { state: await judged(3, 70, 'abc') }))).toBe(0);
  });

  test('counts only if it is large, and is not repaid, while the results are far behind the best weights', async () => {
    const overfitted = (state: State, rowsAge = 0): State => {
      const result = { ...state.result, age: 30 };
      return { ...state, result, rowsAge, best: { ...result, age: 5, loss: 1 }, due: { ...result, loss: 1.2 } };
    };
    const states = await Promise.all([
      judged(20, 70, 'abc', { state: overfitted(FIRST) }),
      judged(20, 320, 'abc', { state: overfitted(FIRST) }),
      judged(20, 70, 'abc', { state: overfitted(FIRST, 30) }),
      judged(20, -70, 'abc', { state: overfitted(await judged(6, 70, 'abc')) }),
    ]);
    expect(states.map(lastShare)).toEqual([0.25, 0, 0, 0]);
  });

  test('makes the weights from before the last change of rows compete again, once it has ended a share', async () => {
    const [earlier, rules] = [[{ digest: '1'.repeat(64), members: [] }], { ...RULES, recalls: true }];
    const state = { ...FIRST, best: { ...FIRST.result, loss: 1 }, earlier };
    const states = await Promise.all([3, 4, 6].map((rounds) => judged(rounds, 70, 'abc', { state, rules })));
    expect(states.map(({ contest }) => contest?.digest)).toEqual([undefined, earlier[0]!.digest, undefined]);
  });

  test.each([{ distrusted: 0 }, { shortens: false }])('does not count with %j', async (other) => {
    expect(await judged(5, MAX_HARM, 'abc', { rules: { ...RULES, ...other } })).not.toHaveProperty('debts');
  });

  test.each([
    [[0.1, 0.1, 0.1, 0.1], 300],
    [[0.2, 0, 0.2, 0], 150],
    [[1, -0.6, 0.4, -0.4], 2],
  ])('of %j in single rows counts as %i', async (rises, harm) => {
    const parts = [...'abc'].map((name) => ({ name, weights: name, length: 1 }));
    const lossOf = async (terms: readonly unknown[]) => (terms.length === 3 ? rises : [0, 0, 0, 0]);
    expect((await verdictsOn(parts, 'a', lossOf))[0]).toEqual({ name: 'b', harm });
  });

  test('is measured in an average in which a long change counts like the others', async () => {
    const parts = [1, 1, -100].map((change, at) => ({
      name: 'abc'[at]!,
      weights: `${change}`,
      length: Math.abs(change),
    }));
    const lossOf = async (terms: readonly { digest: string; factor: number }[]) => [
      -terms.reduce((sum, { digest, factor }) => sum + Number(digest) * factor, 0) / 10,
    ];
    expect(await verdictsOn(parts, 'a', lossOf)).toEqual([
      { name: 'b', harm: -100 },
      { name: 'c', harm: 100 },
    ]);
  });
});

test('lowers a share also where the limits leave the others no room', async () => {
  expect(lastShare(await judged(3, 70, 'abc', { rules: { ...RULES, maxShare: 0.25 } }))).toBe(0.125);
});

test('a large stake gives no more than maxShare', async () => {
  const parts = [...'abc'].map((name) => ({ name, weights: DIGEST, length: 1, rows: 10 }));
  const stakeLimits = new Map(Object.entries({ a: 1.8, b: 0.1, c: 0.1 }));
  const { members } = await nextState(FIRST, parts, { ...RULES, stakeLimits }, async () => ({ digest: DIGEST }));
  expect(members.map(({ share }) => share)).toEqual([0.5, 0.25, 0.25].map((share) => expect.closeTo(share, 9)));
});

test('a small stake bounds a share, whatever rows its owner claims', async () => {
  const parts = [...'abc'].map((name) => ({ name, weights: DIGEST, length: 1, rows: name === 'c' ? 1e12 : 10 }));
  const rules = { ...RULES, stakeLimits: new Map([['c', 0.1]]) };
  const { members } = await nextState(FIRST, parts, rules, async () => ({ digest: DIGEST }));
  expect(members.map(({ share }) => share)).toEqual([0.45, 0.45, 0.1].map((share) => expect.closeTo(share, 9)));
});

test('the loss with a bias for each class ignores other frequencies and damps overconfidence, but not reversed scores', () => {
  const lossOf = (slope: number, bias: number): number =>
    lossesWithClassBias(
      [-2, -1, 0.5, -0.5, 1, 2].map((x, at) => ({
        logits: Float32Array.of(0, slope * x + bias),
        label: Number(at > 2),
      })),
    ).reduce((sum, one) => sum + one / 6, 0);
  const wrongAt = (slope: number): number[] => [-2, -1, 0.5].map((x) => 1 / (1 + Math.exp(-slope * x)));
  const meanOf = (values: number[]): number => values.reduce((sum, one) => sum + one / values.length, 0);
  const entropy = meanOf(wrongAt(1).map((wrong) => -Math.log1p(-wrong)));
  const plain = entropy / 2 + meanOf(wrongAt(1));
  expect([lossOf(1, 0), lossOf(1, 3)]).toEqual([expect.closeTo(plain, 6), expect.closeTo(plain, 2)]);
  expect(lossOf(-1, 0)).toBeGreaterThan(Math.LN2 / 2 + 0.5);
  expect(lossOf(10, 0)).toBeCloseTo(entropy / 2 + meanOf(wrongAt(10)), 1);
});
