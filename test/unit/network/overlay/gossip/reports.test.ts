import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Member } from '../../../../../src/network/membership/index.ts';
import { REPORT_PROTOCOL, Reports } from '../../../../../src/network/overlay/gossip/reports.ts';
import { encodeReport, type Overlay, serveChannels } from '../../../../../src/network/overlay/index.ts';
import type { ChannelEvents } from '../../../../../src/network/overlay/types.ts';
import { eventually, Fleet, memberOf, report } from '../fleet.ts';
import { rolesIn } from '../handlers.ts';

/** The reports of `self` in a network where some members are connected, with or without a direct channel. */
function reports(others: readonly Member[], connected: readonly string[], direct = connected) {
  const send = vi.fn((_peer: string) => true);
  const gossip = vi.fn(async () => undefined);
  const hear = vi.fn();
  let events: ChannelEvents | undefined;
  const all = [memberOf('self', 'self', []), ...others];
  const overlay: Pick<Overlay, 'channels' | 'roleOf'> = {
    roleOf: rolesIn({ members: all }),
    channels: (_protocol, _options, given) => {
      events = given;
      return { send, open: () => undefined, isOpen: (peer) => direct.includes(peer), close: () => undefined };
    },
  };
  const reporter = new Reports({
    self: 'self',
    channels: (given) => serveChannels(overlay, REPORT_PROTOCOL, given),
    gossip,
    peers: () => connected,
    members: () => all,
    onReport: hear,
  });
  return { reporter, send, gossip, hear, events: events! };
}

const named = (count: number) =>
  Array.from({ length: count }, (_, i) => memberOf(`v${i}`, `v${i}`, ['/ip4/10.0.0.1/tcp/1']));
const ids = (members: readonly Member[]) => members.map(({ peerId }) => peerId);

describe('a report', () => {
  it('goes to all connected peers, and not by gossip when these are all members', async () => {
    const others = named(3);
    const user: Member = { ...memberOf('ann', 'ann', []), role: 'user' };
    const { reporter, send, gossip } = reports([...others, user], ids(others));
    for (let i = 0; i < 10; i++) await reporter.publish(new Uint8Array(1));
    expect(send).toHaveBeenCalledTimes(30);
    expect(gossip).not.toHaveBeenCalled();
  });

  it.each([
    [3, 4],
    [40, 5],
  ])(
    'in a network of %i is sent by gossip %i times of ten when some members are not connected',
    async (count, times) => {
      const others = named(count);
      const { reporter, gossip } = reports(others, ids(others).slice(1));
      for (let i = 0; i < 10; i++) await reporter.publish(new Uint8Array(1));
      expect(gossip).toHaveBeenCalledTimes(times);
    },
  );

  it('is also sent by gossip when the port for direct channels is closed', async () => {
    const others = ids(named(3));
    const { reporter, gossip } = reports(named(3), others, others.slice(1));
    for (let i = 0; i < 10; i++) await reporter.publish(new Uint8Array(1));
    expect(gossip).toHaveBeenCalledTimes(4);
  });

  it('of a user is ignored, and a malformed one closes the direct channel', () => {
    const user: Member = { ...memberOf('ann', 'ann', []), role: 'user' };
    const { events, hear } = reports([...named(1), user], []);
    const bytes = encodeReport(report('v0'));
    events.onFrame('ann', bytes);
    events.onFrame('stranger', bytes);
    expect(hear).not.toHaveBeenCalled();
    events.onFrame('v0', bytes);
    expect(hear).toHaveBeenCalledWith(expect.objectContaining({ node: 'v0' }), 'v0');
    expect(() => events.onFrame('v0', bytes.subarray(1))).toThrow('report');
  });
});

describe('a peer that cannot be dialed', () => {
  let fleet: Fleet;
  beforeEach(async () => {
    fleet = await Fleet.create();
  });
  afterEach(() => fleet.stop());

  it('gets reports over direct channels that it opens', async () => {
    const validator = await fleet.peer('flock-0');
    const listener = await fleet.peer('operator', { listen: [] });
    const heard: string[] = [];
    listener.overlay.subscribe('reports', ({ node }) => heard.push(node));
    const signed = await fleet.charter([validator.member, { ...listener.member, role: 'observer' }]);
    for (const { overlay } of [validator, listener]) await overlay.adopt(signed);
    await eventually('a report is heard', 10_000, () => {
      void validator.overlay.publish('reports', encodeReport(report('flock-0')));
      return heard.length > 0;
    });
  });
});
