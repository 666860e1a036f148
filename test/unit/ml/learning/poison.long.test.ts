import { describe, expect, it } from 'vitest';
import { loadDigits } from '../../../../bench/learning/faults.ts';
import { errorWith, POISON_CASES } from '../../../../bench/learning/poison.ts';

const SEED = 2;
const digits = await loadDigits();
const undisturbed = await errorWith(digits, 'auto', POISON_CASES['no attack'], SEED);

describe('a simulated fleet with different classes and clip: curvature', () => {
  it('learns as well as with the default', async () => {
    expect(await errorWith(digits, 'curvature', POISON_CASES['no attack'], SEED)).toBeLessThan(undisturbed + 0.01);
  });

  it.each(['ALIE', 'IPM', 'ALIE on a trained fleet', 'IPM on a trained fleet'] as const)(
    'loses less than 0.04 to a quarter of attackers: %s',
    async (name) => {
      expect(await errorWith(digits, 'curvature', POISON_CASES[name], SEED)).toBeLessThan(undisturbed + 0.04);
    },
  );
});
