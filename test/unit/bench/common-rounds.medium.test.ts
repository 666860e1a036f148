import { expect, test } from 'vitest';
import { ATTACKS } from '../../../bench/common-rounds/attacks.ts';
import { attacked, HONEST_CASES, honestCost, ROUNDS } from '../../../bench/common-rounds/costs.ts';

test('the defence costs a site with classes of its own no accuracy, and no round', async () => {
  for (let seed = 1; seed <= 16; seed++) {
    const { best, state } = await honestCost(seed, HONEST_CASES['one odd site']);
    expect(best, `seed ${seed}`).toBeLessThanOrEqual(0.005);
    expect(state.result.age).toBe(ROUNDS);
  }
});

test.each(['flipped labels', 'change times -10', 'noise', 'flipped labels, inside the limit'] as const)(
  'a lying owner among four alike ones with equal shares costs less than .03 with %s',
  async (name) => {
    const costOf = await attacked(1, 'alike');
    const { best } = await costOf(
      { attack: ATTACKS[name], hasFalseLosses: true, hasFalseRows: true },
      { maxShare: 0.25 },
    );
    expect(best).toBeLessThan(0.03);
  },
);
