import { beforeEach, expect, it } from 'vitest';
import { silent } from '../../../src/lib/base/index.ts';
import { Broadcast } from '../../../src/ui/broadcast.ts';
import { type Subscription, Watches } from '../../../src/ui/watches.ts';
import { StillClock } from '../lib/kube/clock.ts';

let clock: StillClock;
let begun: string[];
let watches: Watches;
let size: number;
let fail: (error: Error) => void;
beforeEach(() => {
  clock = new StillClock();
  begun = [];
  size = 0;
  watches = new Watches({
    clock,
    log: silent,
    makeFeed: (token, namespace) => {
      begun.push(`${token} ${namespace}`);
      const running = Promise.withResolvers<void>();
      fail = running.reject;
      return { run: () => running.promise, size, states: new Broadcast(), curves: new Broadcast() };
    },
  });
});
const join = (token: string, namespace = 'a'): Subscription => {
  const seat = watches.join(token, namespace);
  if (seat === undefined) throw new Error(`no seat for ${token} in ${namespace}`);
  return seat;
};

it('shares what is watched between pages with the same token, and never with others', () => {
  expect(join('one').feed).toBe(join('one').feed);
  expect(join('two').feed).not.toBe(join('one').feed);
  expect(begun).toEqual(['one a', 'two a']);
});

it('stops watching half a minute after the last page was closed', async () => {
  const [first, second] = [join('one'), join('one')];
  first.leave();
  await clock.pass(60_000);
  expect(first.signal.aborted).toBe(false);
  second.leave();
  await clock.pass(29_000);
  expect(first.signal.aborted).toBe(false);
  await clock.pass(1000);
  expect(first.signal.aborted).toBe(true);
});

it('watches at most 4 namespaces for a token, and 16 in all; those without viewers are evicted', () => {
  for (const namespace of ['a', 'b', 'c', 'd']) join('greedy', namespace);
  expect(watches.join('greedy', 'e')).toBeUndefined();
  const others = Array.from({ length: 12 }, (_, index) => join(`viewer-${index}`));
  expect(watches.join('late', 'a')).toBeUndefined();
  others[0]?.leave();
  expect(watches.join('late', 'a')).toBeDefined();
  expect(others[0]?.signal.aborted).toBe(true);
});

it('serves at most 64 pages, and begins nothing new with 30 000 objects in memory', () => {
  size = 30_000;
  for (let page = 0; page < 63; page += 1) join('one');
  expect(watches.join('two', 'a')).toBeUndefined();
  join('one');
  expect(watches.join('one', 'a')).toBeUndefined();
});

it('ends the pages of a namespace that cannot be shown, and no others', async () => {
  const [well, ill] = [join('one', 'a'), join('one', 'b')];
  fail(new Error('a field is missing'));
  await clock.pass(0);
  expect([well.signal.aborted, ill.signal.aborted]).toEqual([false, true]);
});
