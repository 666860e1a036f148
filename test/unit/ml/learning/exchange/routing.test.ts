import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/random.ts';
import { AggregatorRouting } from '../../../../../src/ml/learning/exchange/aggregator-routing.ts';
import { PeerRouting } from '../../../../../src/ml/learning/exchange/peer-routing.ts';
import type { View } from '../../../../../src/ml/learning/exchange/routing.ts';

const members = Array.from({ length: 16 }, (_, i) => `v${i}`);
const init = (self: string) => ({ self, uid: 'uid', random: seeded(1), waitMilliseconds: 1000 });
const view = (self: string, now = 0, gone: readonly string[] = [], time = now): View => ({
  members,
  neighbours: members.filter((peer) => peer !== self && !gone.includes(peer)),
  isFree: (peer) => !gone.includes(peer),
  now,
  time,
});

describe('between equal peers', () => {
  const peersOf = (kind: 'random' | 'exponential' | 'permutation', self: string, fanout = 1) => {
    const routing = new PeerRouting({ peers: kind, fanout }, init(self));
    // Each has been up for another while.
    const up = members.indexOf(self) * 70_000;
    return (time: number, gone: readonly string[] = []) => routing.next(view(self, up + time, gone, time))[0]?.to ?? [];
  };

  it('random sends to all others over time, and never to itself', () => {
    const next = peersOf('random', 'v3');
    const told = new Set(Array.from({ length: 300 }, (_, i) => next(i)).flat());
    expect([...told].sort()).toEqual(members.filter((peer) => peer !== 'v3').sort());
  });

  it('random dials nobody', () => {
    const routing = new PeerRouting({ peers: 'random', fanout: 1 }, init('v3'));
    const next = (now: number) => routing.next({ ...view('v3', now), neighbours: ['v9'] });
    for (let now = 0; now < 50_000; now += 1000) expect(next(now)).toEqual([{ way: 'peer', to: ['v9'] }]);
  });

  it('exponential sends to those 1, 2, 4 and 8 positions further, in turn', () => {
    const next = peersOf('exponential', 'v3');
    expect([0, 1, 2, 3, 4].flatMap((now) => next(now))).toEqual(['v4', 'v5', 'v7', 'v11', 'v4']);
  });

  it.each(['random', 'permutation'] as const)(
    '%s: in each wait everyone receives from one other, which changes',
    (kind) => {
      const all = members.map((self) => peersOf(kind, self));
      const shifts = [0, 1000, 2000, 3000, 4000, 5000].map((now) => {
        const told = all.map((next) => next(now)[0] ?? '');
        expect(new Set(told).size).toBe(members.length);
        return told[0];
      });
      expect(new Set(shifts).size).toBeGreaterThan(2);
    },
  );

  it.each(['random', 'exponential', 'permutation'] as const)('%s skips validators that cannot be reached', (kind) => {
    const gone = members.filter((peer) => !['v3', 'v9'].includes(peer));
    const next = peersOf(kind, 'v3');
    for (let now = 0; now < 20; now++) expect(next(now, gone)).toEqual(['v9']);
    expect(next(21, members)).toEqual([]);
  });

  it('fanout sends to as many different validators, at most to all', () => {
    expect(new Set(peersOf('random', 'v3', 3)(0)).size).toBe(3);
    expect(peersOf('exponential', 'v3', 3)(0)).toEqual(['v4', 'v5', 'v7']);
    expect(peersOf('random', 'v3', 16)(0, members.slice(5))).toHaveLength(4);
  });
});

describe('with aggregators', () => {
  const options = { waitSeconds: 10, silentSeconds: 30 };
  const routingOf = (self: string, groups = 1) => new AggregatorRouting(options, () => groups, init(self));
  const leaderOf = (self: string, gone: readonly string[] = []) => {
    const routing = routingOf(self);
    for (const peer of gone) routing.failed(peer, 0);
    const [dispatch] = routing.next(view(self));
    return dispatch?.way === 'up' ? (dispatch.to[0] ?? '') : self;
  };

  it('all agree on one aggregator, and on the next when it is gone', () => {
    const [leader, ...none] = new Set(members.map((self) => leaderOf(self)));
    expect(none).toEqual([]);
    const others = members.filter((peer) => peer !== leader);
    const [next, ...more] = new Set(others.map((self) => leaderOf(self, [leader!])));
    expect(more).toEqual([]);
    expect(next).not.toBe(leader);
  });

  it('replaces an aggregator that is connected but silent, and returns to it when it sends again', () => {
    const leader = leaderOf('v0');
    const self = members.find((peer) => peer !== leader)!;
    const routing = routingOf(self);
    const at = (now: number) => routing.next(view(self, now))[0]?.to[0];
    expect(at(0)).toBe(leader);
    routing.heard(leader, false, 20_000);
    expect(at(49_000)).toBe(leader);
    expect(at(50_000)).not.toBe(leader);
    routing.heard(leader, false, 51_000);
    expect(at(51_000)).toBe(leader);
  });

  it('sends to an aggregator that is not connected, and after some minutes again to one that failed', () => {
    const leader = leaderOf('v0');
    const self = members.find((peer) => peer !== leader)!;
    const routing = routingOf(self);
    const alone = (now: number): View => ({ ...view(self, now), neighbours: [] });
    expect(routing.next(alone(0))).toEqual([{ way: 'up', to: [leader] }]);
    routing.failed(leader, 1000);
    expect(routing.next(alone(2000))).not.toEqual([{ way: 'up', to: [leader] }]);
    expect(routing.next(alone(302_000))).toEqual([{ way: 'up', to: [leader] }]);
  });

  it('an aggregator sends down when all have answered, or after the wait', () => {
    const leader = leaderOf('v0');
    const routing = routingOf(leader);
    const others = members.filter((peer) => peer !== leader);
    const next = (now: number, gone: readonly string[] = []) => routing.next(view(leader, now, gone));
    expect(next(0)).toEqual([]);
    for (const peer of others.slice(1)) routing.heard(peer, true, 1);
    routing.heard(others[0]!, false, 1);
    expect(next(1000)).toEqual([]);
    routing.heard(others[0]!, true, 2);
    expect(next(2000)[0]?.way).toBe('down');
    expect([...(next(12_000)[0]?.to ?? [])].sort()).toEqual([...others].sort());
    expect(next(12_001, others)).toEqual([{ way: 'down', to: [] }]);
  });

  it('a convicted validator is no aggregator and is not waited for, but gets the result', () => {
    const guilty = leaderOf('v0');
    const knowing = (self: string): View => ({ ...view(self), isConvicted: (peer) => peer === guilty });
    const leaders = new Set(members.map((self) => routingOf(self).next(knowing(self))[0]?.to[0] ?? self));
    const [leader = ''] = leaders;
    expect([leaders.size, leaders.has(guilty)]).toEqual([1, false]);
    const routing = routingOf(leader);
    for (const peer of members) if (peer !== guilty) routing.heard(peer, true, 0);
    expect(routing.next(knowing(leader))).toMatchObject([{ way: 'down', to: expect.arrayContaining([guilty]) }]);
  });

  it('treats only the aggregator as aggregator, and only members as members', () => {
    const leader = leaderOf('v0');
    const [one, two] = members.filter((peer) => peer !== leader);
    expect(routingOf(one!).relation(leader, view(one!))).toBe('leader');
    expect(routingOf(one!).relation(two!, view(one!))).toBe('stranger');
    expect(routingOf(leader).relation(one!, view(leader))).toBe('member');
    expect(routingOf(leader).relation('nobody', view(leader))).toBe('stranger');
  });

  it('each group has an aggregator, and aggregators send to each other', () => {
    const leaders = new Set<string>();
    for (const self of members) {
      const [dispatch] = routingOf(self, 4).next(view(self));
      if (dispatch === undefined) leaders.add(self);
      else leaders.add(dispatch.to[0]!);
    }
    expect(leaders.size).toBe(4);
    const [one, two] = [...leaders] as [string, string];
    const routing = routingOf(one, 4);
    expect(routing.relation(two, view(one))).toBe('peer');
    routing.next(view(one, 0));
    const [down, peer] = routing.next(view(one, 10_000));
    expect(down).toMatchObject({ way: 'down' });
    expect(down?.to).toHaveLength(3);
    expect(peer?.way).toBe('peer');
    expect(leaders).toContain(peer?.to[0]);
  });
});
