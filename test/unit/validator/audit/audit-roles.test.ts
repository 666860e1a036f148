import { expect, it } from 'vitest';
import type { Member } from '../../../../src/network/membership/index.ts';
import { AuditRoles } from '../../../../src/validator/audit/audit-roles.ts';
import { SeatRoster } from '../../../../src/validator/joint/seat-roster.ts';
import { Roster } from '../../../../src/validator/roster.ts';
import { member, peer } from '../fixtures.ts';
import { CHARTER } from './fixtures.ts';

function rolesOf(self: string, members: readonly Member[], more: object = {}) {
  const state = { now: 0, charter: { ...CHARTER, members, ...more } };
  const source = { overlay: { peerId: self, peers: () => [] }, charter: () => state.charter };
  const roles = new AuditRoles({
    self,
    roster: new Roster(source, () => 0),
    seats: new SeatRoster(source).partners,
    monotonic: () => state.now,
  });
  roles.follow();
  return { state, roles };
}

it('a validator may train on its partition, and for a minute on the one before', () => {
  const { state, roles } = rolesOf(peer(0), [member(0), member(1)]);
  const may = (...slots: [number, number][]) => slots.map(([index, of]) => roles.mayTrainOn(peer(1), { index, of }));
  // The auditor has just started, and there may have been a third validator.
  expect(may([1, 2], [2, 3], [0, 100])).toEqual([true, true, false]);
  state.now = 100_000;
  expect(may([1, 2], [0, 2], [2, 3])).toEqual([true, false, false]);
  state.charter = { ...state.charter, members: [member(0), member(1), member(2)] };
  expect(may([1, 2], [1, 3], [2, 3])).toEqual([true, true, false]);
  state.now += 60_000;
  expect(may([1, 2], [1, 3])).toEqual([false, true]);
});

it('in a large fleet, a validator audits about a dozen others, and those audit it', () => {
  const members = Array.from({ length: 100 }, (_, n) => member(n, { peerId: `peer-${n}` }));
  const { roles } = rolesOf('peer-0', members);
  const partners = roles.partners().map(({ peerId }) => peerId);
  expect(roles.auditorsOf('peer-1')).toBe(12);
  expect(Math.abs(partners.length - 12)).toBeLessThan(8);
  expect(partners.filter((peerId) => rolesOf(peerId, members).roles.partner('peer-0') === undefined)).toEqual([]);
});

it('only seats audit the seats of other owners, unless those are blocked', () => {
  const members = [member(0, { owner: 'a' }), member(1), member(2, { owner: 'b' }), member(3, { owner: 'c' })];
  const joint = { id: 'f'.repeat(64), owner: 'a', number: 1, blocked: ['c'] };
  const partners = (self: string) => rolesOf(self, members, { joint }).roles.partners();
  expect([partners(peer(0)), partners(peer(1))]).toEqual([[members[1], members[2]], [members[0]]]);
});
