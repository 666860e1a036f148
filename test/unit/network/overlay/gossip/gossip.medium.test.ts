import { type GossipSub, gossipsub } from '@libp2p/gossipsub';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { generateIdentity, parseIdentity } from '../../../../../src/network/membership/index.ts';
import { topicName } from '../../../../../src/network/overlay/gossip/gossip.ts';
import { encodeReport, type Interaction } from '../../../../../src/network/overlay/index.ts';
import { eventually, Fleet, memberOf, network, report, type TestPeer } from '../fleet.ts';

let fleet: Fleet;
const stops: (() => unknown)[] = [];
beforeEach(async () => {
  fleet = await Fleet.create();
});
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
  await fleet.stop();
});

/** A member that does not follow our rules: plain gossipsub with a member's key. */
async function rogue(role: 'validator' | 'user') {
  const key = await generateIdentity();
  const node = await createLibp2p({
    privateKey: parseIdentity(key.key).privateKey,
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), pubsub: gossipsub({ allowPublishToZeroTopicPeers: true }) },
  });
  stops.push(() => node.stop());
  const pubsub = node.services.pubsub as GossipSub;
  const peer = await fleet.peer('honest');
  const member = { ...memberOf('rogue', key.peerId, []), role };
  await peer.overlay.adopt(await fleet.charter([peer.member, member]));
  const received: unknown[] = [];
  const seen: [string, Interaction][] = [];
  peer.overlay.subscribe('votes', (bytes) => received.push(bytes));
  peer.overlay.subscribe('reports', (report) => received.push(report));
  peer.overlay.onInteraction((from, event) => seen.push([from, event]));
  await node.dial(multiaddr(peer.overlay.addresses[0]!));
  const topic = topicName(network, 'votes');
  await eventually('the two have exchanged their topics', 5000, () => pubsub.getSubscribers(topic).length === 1);
  return { key, peer, received, seen, pubsub, topic };
}

/** A final valid message shows that the earlier ones were dropped and not just delayed. */
async function publishSentinel(pubsub: GossipSub, topic: string, received: readonly unknown[], withinMs = 3000) {
  await pubsub.publish(topic, Uint8Array.of(42));
  await eventually('the last word was heard', withinMs, () => received.length > 0);
}

describe('a gossip message', () => {
  it('of 16 KiB or more is dropped and reported', async () => {
    const { key, received, seen, pubsub, topic } = await rogue('validator');
    await pubsub.publish(topic, new Uint8Array(16 * 1024));
    await publishSentinel(pubsub, topic, received);
    expect(received).toEqual([Uint8Array.of(42)]);
    expect(seen).toContainEqual([key.peerId, 'oversize']);
  });

  it('with a malformed report is dropped and reported', async () => {
    const { key, received, seen, pubsub, topic } = await rogue('validator');
    await pubsub.publish(topicName(network, 'reports'), new TextEncoder().encode('rubbish'));
    await publishSentinel(pubsub, topic, received);
    expect(received).toEqual([Uint8Array.of(42)]);
    expect(seen).toContainEqual([key.peerId, 'malformed']);
  });

  it('with an earlier report than the last one is not delivered', async () => {
    const { received, pubsub } = await rogue('validator');
    const topic = topicName(network, 'reports');
    const say = (number: number) => pubsub.publish(topic, encodeReport(report('rogue', { sent: { run: 1, number } })));
    for (const number of [1, 0, 1, 2]) await say(number);
    await eventually('the last report was heard', 3000, () => received.length >= 2);
    expect(received).toMatchObject([{ sent: { number: 1 } }, { sent: { number: 2 } }]);
  });

  it('of a member with role user is ignored', async () => {
    const { received, seen, pubsub, topic } = await rogue('user');
    await pubsub.publish(topicName(network, 'reports'), encodeReport(report('rogue')));
    await expect(publishSentinel(pubsub, topic, received, 500)).rejects.toThrow('the last word was heard');
    expect(seen.filter(([, event]) => event === 'malformed')).toEqual([]);
  });

  it('reaches a peer without a direct connection', async () => {
    // The peers form a chain. Its ends do not know each other's address and do not dial each other.
    const [left, middle, right] = (await Promise.all(['left', 'middle', 'right'].map((n) => fleet.peer(n)))) as [
      TestPeer,
      TestPeer,
      TestPeer,
    ];
    const ends = [left, right].map((p) => ({ ...p.member, addresses: [] }));
    const signed = await fleet.charter([middle.member, ...ends]);
    await Promise.all([left, middle, right].map((p) => p.overlay.adopt(signed)));
    await eventually('the middle knows both ends', 5000, () => middle.overlay.peers().length === 2);
    let from = '';
    right.overlay.subscribe('votes', (_bytes, signer) => {
      from = signer;
    });
    const again = setInterval(() => left.overlay.publish('votes', Uint8Array.of(1)), 200);
    stops.push(() => clearInterval(again));
    await eventually('the right end hears the left one', 10_000, () => from === left.key.peerId);
    expect(right.overlay.peers()).toEqual([middle.key.peerId]);
  });
});
