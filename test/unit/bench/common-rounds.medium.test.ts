import { expect, test } from 'vitest';
import { ATTACKS, ZEROS } from '../../../bench/common-rounds/attacks.ts';
import { attacked, HONEST_CASES, honestCost, ROUNDS } from '../../../bench/common-rounds/costs.ts';

test('the defence costs a site with classes of its own no accuracy, and no round', async () => {
  for (let seed = 1; seed <= 16; seed++) {
    const { best, state } = await honestCost(seed, HONEST_CASES['one odd site']);
    expect(best, `seed ${seed}`).toBeLessThanOrEqual(0.005);
    expect(state.result.age).toBe(ROUNDS);
    expect(state.members.filter(({ trust }) => trust !== undefined)).toEqual([]);
  }
});

const LIES = { hasFalseLosses: true, hasFalseRows: true };

test.each([
  ['flipped labels', 'digits', 3, 0],
  ['change times -10', 'alike', 3, 0],
  ['noise', 'alike', 4, 0],
  ['flipped labels, inside the limit', 'skewed', 4, 0],
  ['flipped change, inside the limit', 'alike', 3, 5],
] as const)(
  'an owner with false rows and %s costs less than .03 on %s rows of %i, after round %i',
  async (name, rows, owners, after) => {
    const { best, state } = await (await attacked(1, rows, owners))({ attack: ATTACKS[name], ...LIES, after });
    expect(best).toBeLessThan(0.03);
    expect(state.members.filter(({ name, lowered }) => lowered && name.startsWith('site'))).toEqual([]);
  },
);

test('without class scores, false rows among three owners do not switch the shortening off', async () => {
  const costOf = await attacked(1, 'alike', 3);
  const { best, state } = await costOf({ attack: ATTACKS['change times -10'], ...LIES }, { lacksScores: true });
  expect(best).toBeLessThan(0.15);
  expect(state.members.at(-1)?.shortened).toBeGreaterThan(ROUNDS / 2);
});

test('within a fleet, class scores stop a member that sends zeros', async () => {
  const costOf = await attacked(1, 'digits', 4, 1, true);
  const attacker = { attack: ZEROS, hasFalseRows: false, hasFalseLosses: false };
  expect((await costOf(attacker)).best).toBeLessThan(0.1);
  expect((await costOf(attacker, { lacksScores: true })).best).toBeGreaterThan(0.4);
});
