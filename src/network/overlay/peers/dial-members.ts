import type { Connection, Libp2p } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import type { Member } from '../../membership/index.ts';
import type { Greeter } from './greeter.ts';
import { type Membership, peerOf } from './membership.ts';

export interface MemberDialerOptions {
  readonly self: string;
  readonly membership: Membership;
  readonly greeter: Greeter;
  /** The running node. @throws when there is none */
  readonly node: () => Libp2p;
  readonly log: Logger;
}

/** Connects to members, and keeps their addresses in the address book of libp2p. */
export class MemberDialer {
  readonly #options: MemberDialerOptions;
  /** Addresses in the address book, by peer id. */
  readonly #remembered = new Map<string, string>();

  constructor(options: MemberDialerOptions) {
    this.#options = options;
  }

  /** A greeted connection to a member, dialed if there is none. */
  async peer(peer: string, signal: AbortSignal): Promise<Connection> {
    const { membership, greeter } = this.#options;
    const member = membership.current(peer);
    if (member === undefined) throw new Error('the peer is not a member of the charter');
    return greeter.connectionTo(peer) ?? (await this.member(member, signal));
  }

  /** Dial a member at its addresses in the charter and wait for the hello. */
  async member(member: Member, signal?: AbortSignal): Promise<Connection> {
    const { node, greeter } = this.#options;
    if (member.addresses.length === 0) throw new Error('the peer is not connected and has no address in the charter');
    const targets = member.addresses.map((a) => withPeer(multiaddr(a), member.peerId));
    const connection = await node().dial(targets, signal === undefined ? {} : { signal });
    await greeter.untilGreeted(connection);
    return connection;
  }

  /** Dial an address that is not in the charter. The peer there must be a member. */
  async address(address: string): Promise<void> {
    const { node, greeter, membership } = this.#options;
    const target = multiaddr(address);
    const known = peerOf(target);
    if (known !== undefined && greeter.connectionTo(known) !== undefined) return;
    await greeter.untilGreeted(await membership.allowDial(target, () => node().dial(target)));
  }

  /**
   * Write the addresses of the charter into the address book of libp2p, which the DHT uses. Unchanged ones are skipped.
   * @param again all of it, before libp2p forgets it for its age
   */
  async rememberAddresses({ again = false }: { readonly again?: boolean } = {}): Promise<void> {
    const { self, node, membership, log } = this.#options;
    if (again) this.#remembered.clear();
    const members = membership.all();
    for (const { peerId, addresses } of members) {
      const text = addresses.join(' ');
      if (peerId === self || this.#remembered.get(peerId) === text) continue;
      this.#remembered.set(peerId, text);
      try {
        const multiaddrs = addresses.map((a) => multiaddr(a));
        await node().peerStore.patch(peerIdFromString(peerId), { multiaddrs });
      } catch (error) {
        this.#remembered.delete(peerId);
        log.debug({ peer: peerId, reason: shortErrorMessage(error) }, 'could not update the address book');
      }
    }
    if (this.#remembered.size <= members.length) return;
    const present = new Set(members.map(({ peerId }) => peerId));
    for (const peer of this.#remembered.keys()) if (!present.has(peer)) this.#remembered.delete(peer);
  }
}

function withPeer(address: Multiaddr, peer: string): Multiaddr {
  return peerOf(address) === undefined ? address.encapsulate(`/p2p/${peer}`) : address;
}
