import type { ConnectionGater, PeerId } from '@libp2p/interface';
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import { type Charter, isCurrent, type Member } from '../../membership/index.ts';
import type { PeerRole } from '../../protocol/index.ts';

/**
 * Decides which peers may connect: the members of the charter whose membership has not ended. Without a charter, nobody may.
 *
 * Connections are checked right after the Noise handshake, when the identity of the peer is proven and no protocol has been negotiated.
 */
export class Membership {
  readonly #now: () => number;
  #members: ReadonlyMap<string, Member> = new Map();
  /** Addresses of each member in the charter, in normal form and without the peer id at the end. */
  #addresses: ReadonlyMap<string, ReadonlySet<string>> = new Map();
  /** Addresses that may be dialed although the charter does not name them, with the number of dials. */
  readonly #extraAddresses = new Map<string, number>();

  /** @param now unix milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  apply(charter: Pick<Charter, 'members'>): void {
    this.#members = new Map(charter.members.map((m) => [m.peerId, m]));
    this.#addresses = new Map(
      charter.members.map((m) => [m.peerId, new Set(m.addresses.map((a) => withoutPeer(multiaddr(a))))]),
    );
  }

  /** The member with this peer id, if its membership has not ended. */
  current(peerId: string): Member | undefined {
    const member = this.#members.get(peerId);
    return member !== undefined && isCurrent(member, this.#now() / 1000) ? member : undefined;
  }

  /** All members whose membership has not ended. */
  all(): readonly Member[] {
    return [...this.#members.values()].filter((m) => isCurrent(m, this.#now() / 1000));
  }

  /** Addresses of a member in the charter. */
  addressesOf(peerId: string): Multiaddr[] {
    return (this.current(peerId)?.addresses ?? []).map((address) => multiaddr(address));
  }

  /** Allow dialing an address while `f` runs. The peer there must still be a member. */
  async allowDial<T>(address: Multiaddr, f: () => Promise<T>): Promise<T> {
    const key = address.toString();
    this.#extraAddresses.set(key, (this.#extraAddresses.get(key) ?? 0) + 1);
    try {
      return await f();
    } finally {
      const left = (this.#extraAddresses.get(key) ?? 1) - 1;
      if (left > 0) this.#extraAddresses.set(key, left);
      else this.#extraAddresses.delete(key);
    }
  }

  /** These rules as a connection gater for libp2p. */
  gater(): ConnectionGater {
    const denyNonMember = (peer: PeerId) => this.current(peer.toString()) === undefined;
    return {
      denyDialPeer: denyNonMember,
      denyDialMultiaddr: (address) => !this.#mayDial(address),
      denyOutboundConnection: denyNonMember,
      denyInboundEncryptedConnection: denyNonMember,
      denyOutboundEncryptedConnection: denyNonMember,
      // Checked again after the muxer was negotiated, because a new charter may have come.
      denyInboundUpgradedConnection: denyNonMember,
      denyOutboundUpgradedConnection: denyNonMember,
      denyInboundRelayReservation: () => true,
      denyOutboundRelayedConnection: () => true,
      denyInboundRelayedConnection: () => true,
      // Only addresses of the charter are used, so a peer cannot make others dial an address of its choice.
      filterMultiaddrForPeer: (peer, address) => this.#isAddressOf(peer.toString(), address),
    };
  }

  #mayDial(address: Multiaddr): boolean {
    if (this.#extraAddresses.has(address.toString())) return true;
    const peer = peerOf(address);
    return peer !== undefined && this.#isAddressOf(peer, address);
  }

  #isAddressOf(peer: string, address: Multiaddr): boolean {
    return this.current(peer) !== undefined && (this.#addresses.get(peer)?.has(withoutPeer(address)) ?? false);
  }
}

/** The role of a member of the own owner, as protocols name it. */
export function roleOfMember({ role }: Pick<Member, 'role'>): PeerRole {
  return role === 'observer' ? 'operator' : role;
}

/** The peer id at the end of an address, if there is one. */
export function peerOf(address: Multiaddr): string | undefined {
  return address.getComponents().findLast((c) => c.name === 'p2p')?.value;
}

/** The host name or IP address at the beginning of an address. */
export function hostOf(address: Multiaddr): string | undefined {
  return address.getComponents().find(({ name }) => /^(ip|dns)/.test(name))?.value;
}

function withoutPeer(address: Multiaddr): string {
  return address.toString().replace(/\/p2p\/[^/]+$/, '');
}
