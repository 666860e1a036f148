import { expect, it } from 'vitest';
import { publicKeyOf, votingSetOf } from '../../../../src/network/trust/index.ts';
import { decidableHeight } from '../../../../src/validator/versions/decidable-height.ts';

const voters = [1, 2, 3].map((n) => ({ stakeKey: publicKeyOf(new Uint8Array(32).fill(n)), weight: 100 }));
const old = votingSetOf(voters)!;

it.each([
  { end: 200, left: 2, next: 'new', height: 200 },
  { end: 200, left: 1, next: 'new', height: 300 },
  { end: 200, left: 1, next: '', height: 200 },
  { end: 400, left: 1, next: 'new', height: 400 },
])(
  'a run that ends at $end, with $left of 3 voters and the set $next from 300 on, takes $height',
  ({ end, left, next, height }) => {
    const voting = [
      { from: 0, set: old.digest },
      { from: 300, set: next },
    ];
    expect(decidableHeight(end, voting, old, voters.slice(0, left))).toBe(height);
  },
);
