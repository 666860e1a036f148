import { expect, it } from 'vitest';
import { Electorate, Ledger, rulesOf } from '../../../../src/market/settlement/index.ts';
import { electorateOf, factsOf, KEYS, sheetOf } from './fixtures.ts';

const old = sheetOf();
const ready = sheetOf({ rules: { newest: 2, inForce: 1 } });
const switched = sheetOf({ rules: { newest: 2, inForce: 2 } });
const later = sheetOf({ rules: { newest: 3, inForce: 2 } });

it.each([
  [1, 'half have upgraded', [ready, ready, old, old]],
  [1, 'half have upgraded, and one is away', [ready, ready, old]],
  [1, 'one pretends that the switch is over', [switched, ready, old]],
  [2, 'one holds back', [ready, ready, ready, old]],
  [2, 'one withholds its sheet', [ready, ready, ready]],
  [2, 'one goes back while another is away', [switched, switched, old]],
  [2, 'some know later rules', [later, later, switched]],
  [1, 'half have rolled back', [switched, switched, old, old]],
])('four voters follow version %i of the rules if %s', (version, _, sheets) => {
  expect(rulesOf(factsOf(0, sheets))).toBe(version);
});

it('one of three that rolls back takes the others along, since they are no quorum', () => {
  expect(rulesOf(factsOf(0, [switched, switched, old], { electorate: electorateOf(0, [1, 1, 1]) }))).toBe(1);
});

it('a seat without a deposit does not help a minority to go back', () => {
  const weights = KEYS.slice(0, 3).map((key) => ({ key, weight: 1 }));
  const electorate = new Electorate({ period: 0, weights, vacant: 1 });
  expect(rulesOf(factsOf(0, [switched, switched, old], { electorate }))).toBe(2);
});

it('a ledger keeps the rules across a restart', () => {
  const ledger = new Ledger();
  ledger.noteRules(2);
  expect([ledger.changes, new Ledger(JSON.parse(JSON.stringify(ledger))).rules]).toEqual([1, 2]);
});
