import { expect, it } from 'vitest';
import { ServerClock } from '../../../../../src/lib/kube/client/server-clock.ts';

const at = Date.parse('2026-11-21T12:00:00Z');
const date = new Date(at).toUTCString();

it.each([
  ['the same time, and a slow answer', at - 5000, at + 5000, 0],
  ['the fraction of a second that the header lacks', at + 900, at + 950, 0],
  ['a server that is an hour ahead', at - 3_600_100, at - 3_600_000, 3_600_000],
  ['a server that is an hour behind', at + 3_601_000, at + 3_601_100, -3_600_000],
])('is right for %s', (_, sentAt, answeredAt, aheadMs) => {
  const clock = new ServerClock();
  clock.observe(date, sentAt, answeredAt);
  clock.observe(undefined, 0, 0);
  expect(clock.aheadMs).toBe(aheadMs);
});
