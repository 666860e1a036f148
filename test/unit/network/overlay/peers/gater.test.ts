import type { MultiaddrConnection } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { multiaddr } from '@multiformats/multiaddr';
import { describe, expect, it } from 'vitest';
import { generateIdentity } from '../../../../../src/network/membership/index.ts';
import { Membership } from '../../../../../src/network/overlay/peers/membership.ts';
import { memberOf } from '../fleet.ts';

const [member, stranger, brief] = await Promise.all([generateIdentity(), generateIdentity(), generateIdentity()]);
const home = '/dns4/flock-0.birds.svc/tcp/4001';
const elsewhere = '/ip4/169.254.169.254/tcp/80';
const noConnection = {} as MultiaddrConnection;

function membership(nowSeconds = 100) {
  const made = new Membership(() => nowSeconds * 1000);
  made.apply({
    members: [
      memberOf('flock-0', member.peerId, [home]),
      { ...memberOf('guest', brief.peerId, [home]), notAfter: 100 },
    ],
  });
  return made;
}

/** The gater's decision for a peer at each stage of a connection. */
function verdicts(made: Membership, peer: string): readonly unknown[] {
  const gater = made.gater();
  const id = peerIdFromString(peer);
  return [
    gater.denyDialPeer?.(id),
    gater.denyOutboundConnection?.(id, noConnection),
    gater.denyInboundEncryptedConnection?.(id, noConnection),
    gater.denyOutboundEncryptedConnection?.(id, noConnection),
    gater.denyInboundUpgradedConnection?.(id, noConnection),
    gater.denyOutboundUpgradedConnection?.(id, noConnection),
  ];
}

describe('the gater', () => {
  it('refuses a stranger at every stage, beginning right after the handshake', () => {
    expect(verdicts(membership(), stranger.peerId)).toEqual(Array(6).fill(true));
  });

  it('refuses every peer without a charter', () => {
    expect(verdicts(new Membership(() => 0), member.peerId)).toEqual(Array(6).fill(true));
  });

  it('accepts a member at every stage, until its notAfter', () => {
    expect(verdicts(membership(), member.peerId)).toEqual(Array(6).fill(false));
    expect(verdicts(membership(100), brief.peerId)).toEqual(Array(6).fill(false));
    expect(verdicts(membership(101), brief.peerId)).toEqual(Array(6).fill(true));
  });

  it('allows dialing a member only at its address in the charter', async () => {
    const made = membership();
    const gater = made.gater();
    const at = (address: string, peer?: string) => multiaddr(peer === undefined ? address : `${address}/p2p/${peer}`);
    expect(gater.denyDialMultiaddr?.(at(home, member.peerId))).toBe(false);
    expect(gater.denyDialMultiaddr?.(at(elsewhere, member.peerId))).toBe(true);
    expect(gater.denyDialMultiaddr?.(at(home, stranger.peerId))).toBe(true);
    expect(gater.denyDialMultiaddr?.(at(elsewhere))).toBe(true);
    expect(gater.filterMultiaddrForPeer?.(peerIdFromString(member.peerId), at(home))).toBe(true);
    expect(gater.filterMultiaddrForPeer?.(peerIdFromString(member.peerId), at(elsewhere))).toBe(false);
    await made.allowDial(at(elsewhere), async () => expect(gater.denyDialMultiaddr?.(at(elsewhere))).toBe(false));
    expect(gater.denyDialMultiaddr?.(at(elsewhere))).toBe(true);
  });

  it('allows no relays', () => {
    const gater = membership().gater();
    const id = peerIdFromString(member.peerId);
    expect(gater.denyInboundRelayReservation?.(id)).toBe(true);
    expect(gater.denyInboundRelayedConnection?.(id, id)).toBe(true);
    expect(gater.denyOutboundRelayedConnection?.(id, id)).toBe(true);
  });
});
