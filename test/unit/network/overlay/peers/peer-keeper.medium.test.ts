import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Member } from '../../../../../src/network/membership/index.ts';
import { PeerKeeper } from '../../../../../src/network/overlay/peers/peer-keeper.ts';
import { log, memberOf } from '../fleet.ts';

const address = ['/ip4/10.0.0.1/tcp/4001'];
const second = 1000;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** The keeper of peer `m`. The test decides the result of each dial. */
function keeper(members: readonly Member[], outcome: (peer: string) => Promise<void>) {
  const connected = new Set<string>();
  const dials: { readonly peer: string; readonly at: number }[] = [];
  const from = Date.now();
  const made = new PeerKeeper({
    self: 'm',
    members: () => members,
    connected: () => connected,
    dial: async ({ peerId }) => {
      dials.push({ peer: peerId, at: Date.now() - from });
      await outcome(peerId);
      connected.add(peerId);
    },
    log,
    now: () => performance.now(),
    random: () => 0.5,
  });
  return { made, connected, dials, times: (peer: string) => dials.filter((d) => d.peer === peer).map((d) => d.at) };
}

const self = memberOf('me', 'm', address);

describe('the peer keeper', () => {
  it('keeps trying, with pauses of at most 15 s', async () => {
    const { made, times } = keeper([self, memberOf('gone', 'z', address)], async () => {
      throw new Error('connection refused');
    });
    made.start();
    await vi.advanceTimersByTimeAsync(3600 * second);
    const at = times('z');
    const waits = at.slice(1).map((t, i) => t - at[i]!);
    expect(at.length).toBeGreaterThan(3600 / 15);
    expect(Math.min(...waits)).toBeGreaterThanOrEqual(500);
    expect(Math.max(...waits)).toBeLessThanOrEqual(15 * second);
    expect(waits[0]).toBeLessThan(1.1 * second);
    made.stop();
  });

  it('limits dials when a thousand members are unreachable, and finds the first that returns', async () => {
    const away = Array.from({ length: 1000 }, (_, at) => memberOf(`away-${at}`, `z${at}`, address));
    let back = false;
    const { made, connected, dials } = keeper([self, ...away], async () => {
      if (!back) throw new Error('connection refused');
    });
    made.start();
    await vi.advanceTimersByTimeAsync(60 * second);
    expect(dials.length).toBeGreaterThan(60);
    expect(dials.length).toBeLessThan(200);
    back = true;
    await vi.advanceTimersByTimeAsync(6 * second);
    expect(connected.size).toBeGreaterThanOrEqual(8);
    made.stop();
  });

  it('stops when a peer is connected, and dials again within 3 s after it is lost', async () => {
    const { made, connected, times } = keeper([self, memberOf('other', 'z', address)], async () => undefined);
    made.start();
    await vi.advanceTimersByTimeAsync(60 * second);
    expect(times('z')).toHaveLength(1);
    connected.delete('z');
    made.lost('z');
    await vi.advanceTimersByTimeAsync(3 * second);
    expect(times('z')).toHaveLength(2);
    made.stop();
  });

  it('lets the peer with the lower id dial first, and dials if that peer does not', async () => {
    const { made, times } = keeper(
      [self, memberOf('lesser', 'a', address), memberOf('greater', 'z', address)],
      async () => undefined,
    );
    made.charterChanged();
    made.start();
    await vi.advanceTimersByTimeAsync(second);
    expect([times('a').length, times('z').length]).toEqual([0, 1]);
    await vi.advanceTimersByTimeAsync(second);
    expect(times('a')).toHaveLength(1);
    made.stop();
  });

  it('dials all members at once when it cannot be dialed itself', async () => {
    const { made, times } = keeper(
      [{ ...self, addresses: [] }, memberOf('lesser', 'a', address)],
      async () => undefined,
    );
    made.charterChanged();
    made.start();
    await vi.advanceTimersByTimeAsync(10);
    expect(times('a')).toHaveLength(1);
    made.stop();
  });

  it('dials nobody while it is not a member itself, or after it was stopped', async () => {
    const { made, dials } = keeper([memberOf('other', 'z', address)], async () => undefined);
    made.start();
    await vi.advanceTimersByTimeAsync(60 * second);
    expect(dials).toEqual([]);
    const other = keeper([self, memberOf('gone', 'z', address)], async () => {
      throw new Error('connection refused');
    });
    other.made.start();
    await vi.advanceTimersByTimeAsync(10);
    other.made.stop();
    const before = other.dials.length;
    await vi.advanceTimersByTimeAsync(60 * second);
    expect(other.dials).toHaveLength(before);
  });
});

it.each([{ role: 'server' }, { labels: { pool: 'other' } }] as const)(
  'keeps a few trainers connected among many with %j',
  async (kind) => {
    const crowd = Array.from({ length: 100 }, (_, at) => ({ ...memberOf(`other-${at}`, `o${at}`, address), ...kind }));
    const trainers = ['x', 'y', 'z'];
    const { made, connected } = keeper(
      [self, ...crowd, ...trainers.map((id) => memberOf(id, id, address))],
      async () => {},
    );
    made.start();
    await vi.advanceTimersByTimeAsync(second);
    made.stop();
    expect([...connected]).toEqual(expect.arrayContaining(trainers));
    expect(connected.size).toBe(3 + 8);
  },
);
