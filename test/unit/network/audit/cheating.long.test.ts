import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { creditOf } from '../../../../src/network/audit/index.ts';
import { type Batch, type Fleet, payOf, talliesOf } from './simulation.ts';

const FLEETS: Fleet[] = [{ auditors: 1 }, { auditors: 3 }, { auditors: 3, friends: 1 }, { auditors: 12, friends: 3 }];
const SHARES = Array.from({ length: 19 }, (_, at) => (at + 1) / 20);
/** Ways to compute only a share of the claimed updates. */
const CHEATS: Record<string, (honest: number) => Batch[]> = {
  'in its first commitment': (honest) => [{ count: 10, honest }],
  'all the time': (honest) => [10, 100, 1000].map((count) => ({ count, honest })),
  'by one large claim after honest work': (honest) => [
    { count: 10, honest: 1 },
    { count: 90, honest: 1 },
    { count: Math.round(100 / honest - 100), honest: 0 },
  ],
};

describe.each(FLEETS)('with %j', (fleet) => {
  it('an honest validator gets full credit from its first commitment on', () => {
    expect(creditOf(talliesOf([{ count: 3, honest: 1 }], fleet, seeded(1))).credited).toBe(3);
  });

  it.each(Object.entries(CHEATS))('skipping any share of updates %s does not pay', (_, cheat) => {
    const random = seeded(1);
    const pays = SHARES.map((honest) => payOf(cheat(honest), fleet, 10_000, random));
    expect(Math.max(...pays)).toBeLessThan(1);
  });
});
