import { expect, it } from 'vitest';
import { NetworkTime } from '../../../../src/validator/versions/network-time.ts';
import { peer } from '../fixtures.ts';

it('tells the time of the others, whatever one of them says', () => {
  const validators = [0, 1, 2, 3].map((n) => ({ peerId: peer(n), weight: 1 }));
  const clocks = new NetworkTime({ self: peer(0), validators: () => validators, now: () => 1_000_000 });
  clocks.onReport(peer(1), { at: 9_000_000 });
  expect(clocks.now()).toBeUndefined();
  clocks.onReport(peer(2), { at: 1_600_000 });
  expect(clocks.now()).toBe(1_600_000);
  clocks.onReport(peer(3), { at: 1_600_100 });
  expect(clocks.now()).toBe(1_600_100);
});
