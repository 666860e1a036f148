import { expect, it } from 'vitest';
import { StepLease } from '../../../../src/validator/privacy/step-leases.ts';

it.each([
  [50, 0, { left: 10, seen: 60 }],
  [55, 0, { left: 0, seen: 60 }],
  [60, 4, { left: 6, seen: 60 }],
  [200, 4, { left: 0, seen: 200 }],
])(
  'a lease from 50 to 60, if its owner has signed for %i steps and it has taken %i, has %j',
  (signed, taken, report) => {
    const lease = new StepLease('a');
    lease.follow({ terms: '', spent: 60, leases: [{ holder: 'a', from: 50, to: 60 }] });
    lease.take(taken);
    lease.startAbove(signed);
    expect(lease.report).toMatchObject(report);
  },
);
