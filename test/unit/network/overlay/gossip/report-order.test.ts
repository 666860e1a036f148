import { expect, it } from 'vitest';
import { ReportOrder } from '../../../../../src/network/overlay/gossip/report-order.ts';

function order() {
  let now = 0;
  const pass = (milliseconds: number) => {
    now += milliseconds;
  };
  return { order: new ReportOrder(() => now), pass };
}

it('accepts each report once and in order, whatever its date', () => {
  const { order: reports } = order();
  const isNew = (run: number, number: number, at = 0) => reports.isNew('anna', { at, sent: { run, number } });
  expect([isNew(7, 0, 900), isNew(7, 2, 100), isNew(7, 1, 950), isNew(7, 2, 999)]).toEqual([true, true, false, false]);
  expect(reports.isNew('bert', { at: 0, sent: { run: 7, number: 1 } })).toBe(true);
});

it('accepts a sender that was restarted, but no repeated reports of its earlier runs', () => {
  const { order: reports, pass } = order();
  const isNew = (run: number, number: number) => reports.isNew('anna', { at: 0, sent: { run, number } });
  expect([isNew(7, 500), isNew(3, 0)]).toEqual([true, true]);
  pass(3_600_000);
  expect([isNew(7, 500), isNew(7, 499), isNew(3, 1)]).toEqual([false, false, true]);
});

it('orders reports without a number by their dates while they keep coming', () => {
  const { order: reports, pass } = order();
  const isNew = (at: number) => reports.isNew('anna', { at });
  expect([isNew(1000), isNew(999), isNew(1000)]).toEqual([true, false, true]);
  pass(20_001);
  expect(isNew(5)).toBe(true);
});
