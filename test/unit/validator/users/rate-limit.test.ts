import { expect, it } from 'vitest';
import { RateLimits } from '../../../../src/validator/users/rate-limit.ts';

it('allows each key a burst, and then its rate', () => {
  let now = 0;
  const limits = new RateLimits(2, 1, () => now);
  const take = (keys: string): string => [...keys].filter((key) => limits.take(key)).join('');
  expect(take('aaaba')).toBe('aab');
  now = 1000;
  expect(take('caa')).toBe('ca');
  now = 60_000;
  expect(take('aaa')).toBe('aa');
});
