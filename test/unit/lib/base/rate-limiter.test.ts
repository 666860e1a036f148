import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type RateLimit, RateLimiter } from '../../../../src/lib/base/index.ts';

function limiterOf(limit: RateLimit) {
  const time = { now: 0 };
  const limiter = new RateLimiter(limit, () => time.now);
  /** Each letter is a request of that key. Returns those that were admitted. */
  const take = (keys: string): string => [...keys].filter((key) => limiter.take({ key })).join('');
  return { time, limiter, take };
}

describe('a rate limiter', () => {
  it('allows each key a burst, and then its rate', () => {
    const { time, take } = limiterOf({ tokens: 1, periodMs: 1000, refill: { burst: 2 } });
    expect(take('aaaba')).toBe('aab');
    time.now = 1000;
    expect(take('caa')).toBe('ca');
    time.now = 60_000;
    expect(take('aaa')).toBe('aa');
  });

  it('gives no token back before a window ends, and all of them then', () => {
    const { time, limiter, take } = limiterOf({ tokens: 2, periodMs: 1000, refill: 'window' });
    expect(take('a')).toBe('a');
    time.now = 999;
    expect([take('aa'), limiter.waitMs('a')]).toEqual(['a', 1]);
    time.now = 1000;
    expect(take('aaa')).toBe('aa');
  });

  it('admits an amount that is larger than the bucket, and makes the next request wait for it', () => {
    const { limiter } = limiterOf({ tokens: 10, periodMs: 1, refill: { burst: 1 } });
    expect([limiter.take({ amount: 500 }), limiter.take(), limiter.waitMs()]).toEqual([true, false, 50]);
  });

  it('forgives a debt when its window ends', () => {
    const { time, limiter } = limiterOf({ tokens: 10, periodMs: 1000, refill: 'window' });
    limiter.spend(500);
    expect(limiter.balance()).toBe(-490);
    time.now = 1000;
    expect(limiter.balance()).toBe(10);
  });

  it('counts the time that work has taken towards the pause after it', () => {
    const { time, limiter } = limiterOf({ tokens: 10, periodMs: 1, refill: { burst: 1 } });
    time.now = 20;
    limiter.spend(500, { since: 0 });
    expect(limiter.waitMs()).toBe(30);
  });

  it.each<RateLimit['refill']>(['window', { burst: 1 }])('forgets only keys whose buckets are full (%j)', (refill) => {
    const { time, limiter } = limiterOf({ tokens: 1, periodMs: 100, refill });
    for (time.now = 0; time.now < 5000; time.now++) {
      limiter.take({ key: String(time.now) });
      expect(limiter.hasRoom(String(Math.max(0, time.now - 99)))).toBe(false);
      expect(limiter.size).toBeLessThanOrEqual(200);
    }
  });
});

describe('a rate limiter with any limit and any requests', () => {
  // Periods are powers of two, so that all arithmetic is exact.
  const limits = fc.record<RateLimit>({
    tokens: fc.integer({ min: 1, max: 8 }),
    periodMs: fc.constantFrom(1, 64, 1024),
    refill: fc.oneof(fc.constant('window' as const), fc.record({ burst: fc.integer({ min: 1, max: 8 }) })),
  });
  const requests = fc.array(
    fc.record({ afterMs: fc.oneof(fc.constant(0), fc.nat(300)), key: fc.constantFrom('a', 'b') }),
    { maxLength: 80, size: 'max' },
  );

  /** The times at which requests of the key `a` were admitted. */
  function admitted(limit: RateLimit, all: readonly { afterMs: number; key: string }[], keys = 'ab'): number[] {
    const { time, limiter } = limiterOf(limit);
    return all.flatMap(({ afterMs, key }) => {
      time.now += afterMs;
      return keys.includes(key) && limiter.take({ key }) && key === 'a' ? [time.now] : [];
    });
  }

  it('admits in no span of time more than one bucket and what was added to it', () => {
    const property = fc.property(limits, requests, (limit, all) => {
      const { tokens, periodMs, refill } = limit;
      const most = (ms: number): number =>
        refill === 'window' ? tokens * (1 + Math.ceil(ms / periodMs)) : refill.burst + (tokens * ms) / periodMs;
      const times = admitted(limit, all);
      return times.every((from, first) => times.slice(first).every((to, later) => later + 1 <= most(to - from)));
    });
    fc.assert(property);
  });

  it('treats a key the same whatever other keys do', () => {
    fc.assert(
      fc.property(limits, requests, (limit, all) => {
        expect(admitted(limit, all)).toEqual(admitted(limit, all, 'a'));
      }),
    );
  });

  it('has room after the wait that it names, and not before', () => {
    const property = fc.property(limits, fc.integer({ min: 9, max: 1000 }), (limit, amount) => {
      const { time, limiter } = limiterOf(limit);
      limiter.spend(amount);
      const waitMs = limiter.waitMs();
      time.now = waitMs - 0.01;
      expect(limiter.hasRoom()).toBe(false);
      time.now = waitMs + 0.01;
      expect([limiter.hasRoom(), limiter.waitMs()]).toEqual([true, 0]);
    });
    fc.assert(property);
  });
});
