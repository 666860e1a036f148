import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { Ledger } from '../../../../src/market/settlement/index.ts';
import { balanceOf, findingsOf } from '../../../../src/network/audit/index.ts';
import { KEYS } from './fixtures.ts';

const [A, B] = KEYS;
const tallies = (ledger: Ledger, key = A) =>
  ledger.rows(0, 100).flatMap((row) => row.tallies.filter((tally) => tally.key === key));
const gainOf = (ledger: Ledger, key = A) => tallies(ledger, key).reduce((sum, { claimed }) => sum + claimed, 0);

describe('audited work', () => {
  it('is credited in periods without a draw, until a failed draw has been paid for, also across a restart', () => {
    let ledger = new Ledger();
    for (const [period, outcomes] of ([['passed'], [], ['wrong'], [], [], []] as const).entries()) {
      ledger.addFindings({ job: 1, period, key: A }, findingsOf({ count: 10, steps: 10, stride: 15, outcomes }));
      ledger = new Ledger(JSON.parse(JSON.stringify(ledger)));
    }
    expect(tallies(ledger).map(balanceOf)).toEqual([100, 100, 0, 0, 0, 100]);
  });
});

describe('gain', () => {
  const merge = (ledger: Ledger, key: typeof A, before: number, after: number) =>
    ledger.addMerge({ job: 1, period: 0, key }, { before, after });

  it('is the fall of the loss in millionths, without what the own training has done', () => {
    const ledger = new Ledger();
    merge(ledger, A, 1, 0.9);
    merge(ledger, A, 0.5, 0.45);
    expect(gainOf(ledger)).toBe(150_000);
  });

  it('is not earned by making a model worse and repairing it, alone or with a friend', () => {
    const ledger = new Ledger();
    for (const repairer of [A, B, A, B]) {
      merge(ledger, A, 0.5, 0.8);
      merge(ledger, repairer, 0.8, 0.5);
    }
    expect([gainOf(ledger, A), gainOf(ledger, B)]).toEqual([0, 0]);
  });

  it('is hardly earned by noise, which lowers the loss in almost half of the merges', () => {
    const [ledger, random] = [new Ledger(), seeded(1)];
    let [loss, falls] = [2, 0];
    for (let nth = 0; nth < 500; nth++) {
      const after = loss + (random() - 0.45) * 0.002;
      merge(ledger, A, loss, after);
      falls += Math.max(0, loss - after) * 1e6;
      loss = after - 0.002;
    }
    expect(gainOf(ledger)).toBeLessThan(falls / 20);
  });
});

it('a key counts as bonded only in periods that were watched from their start, with the job running all the time', () => {
  const ledger = new Ledger();
  const looks = [[[A]], [[A], [A, B]], [[A, B], [], [A, B]], [[A, B]]];
  for (const [period, all] of looks.entries()) for (const bonded of all) ledger.watch(1, period, bonded);
  const bonded = (period: number) => ledger.rows(period, period)[0]?.bonded ?? [];
  expect([0, 1, 2, 3].map(bonded)).toEqual([[], [A], [], [A, B]]);
});
