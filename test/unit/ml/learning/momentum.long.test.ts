import { describe, expect, it } from 'vitest';
import { ATTACKS } from '../../../../bench/learning/attackers.ts';
import { errorUnder, lateAttack, loadDigits } from '../../../../bench/learning/faults.ts';

const digits = await loadDigits();

describe('a simulated fleet of neural networks with default settings', () => {
  it('learns from one class each sooner because momentum follows merges', async () => {
    const ignoring = await errorUnder(digits, { partition: 'byLabel' }, 1, false);
    expect(await errorUnder(digits, { partition: 'byLabel' }, 1)).toBeLessThan(0.85 * ignoring);
  });

  const { replay, ...others } = ATTACKS;

  it.each(Object.entries(others))('reaches an accuracy of 0.94 beside a third of attackers: %s', async (_, attack) => {
    expect(await errorUnder(digits, { attack }, 1)).toBeLessThan(0.06);
  });

  // The reference set cannot tell an old honest model from a new one, so this attack costs more.
  it('reaches 0.93 beside a third that replay an old model', async () => {
    expect(await errorUnder(digits, { attack: replay }, 1)).toBeLessThan(0.07);
  });

  it.each(['sign flip x4', 'IPM'] as const)(
    'keeps what it learned from one class each when a third turn to attack: %s',
    async (name) => {
      expect(await errorUnder(digits, lateAttack(ATTACKS[name]), 1)).toBeLessThan(0.12);
    },
  );
});
