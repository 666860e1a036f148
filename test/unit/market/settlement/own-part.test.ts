import { expect, it } from 'vitest';
import { type Entry, ownPart } from '../../../../src/market/settlement/index.ts';
import { jobOf, KEYS } from './fixtures.ts';

const [self, ...others] = KEYS;

/** The part of the first key in period 2. @param last the steps of the last key from period 0 on */
function partBeside(last: readonly number[], working = KEYS.slice(1), weight = 1) {
  const claimed = ({ key, period }: Entry): number => (key === KEYS[3] ? (last[period] ?? 0) : 2625);
  const weights = KEYS.map((key) => ({ key, weight: key === self ? weight : 1 }));
  return ownPart({ job: jobOf(), period: 2, self, working, weights, ledger: { claimed } });
}

it('the part of a key follows its deposit', () => {
  expect([0, 1, 3].map((weight) => partBeside([], others, weight))).toEqual([undefined, 0.25, 0.5]);
});

it('a key takes over from one that is slow for two periods, until that catches up', () => {
  expect(partBeside([1050, 1050])).toBeCloseTo(0.3);
  expect([partBeside([2625, 1050]), partBeside([1050, 1050, 2500])]).toEqual([0.25, 0.25]);
});

it('a key takes over from one that does not report, unless that claims steps', () => {
  const reporting = others.slice(0, 2);
  expect([partBeside([2625, 2625], reporting), partBeside([2625, 2625, 10], reporting)]).toEqual([1 / 3, 0.25]);
});
