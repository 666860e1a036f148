import type { Connection, Libp2p, Libp2pEvents } from '@libp2p/interface';
import type { Logger } from 'pino';
import type { Head, Member } from '../../membership/index.ts';
import type { Interaction } from '../types.ts';
import { MemberDialer } from './dial-members.ts';
import { Greeter } from './greeter.ts';
import { Liveness } from './liveness.ts';
import { hostOf, type Membership } from './membership.ts';
import { PeerKeeper } from './peer-keeper.ts';

/** Peers that use another charter are greeted again every this many checks, in case they missed an announcement. */
const CHECKS_PER_GREETING = 6;
/** The address book is written again every this many checks (15 minutes), because libp2p forgets an address after an hour. */
const CHECKS_PER_ADDRESS_BOOK = 180;

export interface ConnectionsOptions {
  readonly self: string;
  /** The name of the network in hellos. */
  readonly network: () => string;
  readonly membership: Membership;
  /** Connect to all members, however many they are. */
  readonly isFullMesh?: boolean;
  /** Whether a peer is admitted without being a member. Its connections are left alone. */
  readonly isGuest?: (peer: string) => boolean;
  /** The active charter. */
  readonly head: () => Head | undefined;
  /** A peer said which charter it uses. */
  readonly heard: (peer: string, head: Head) => void;
  /** `peers()` has changed. */
  readonly changed: () => void;
  /** The last connection to a peer is closed. */
  readonly lost: (peer: string) => void;
  /** A member could not be dialed, or its hello failed. */
  readonly dialFailed?: (member: Member, error: unknown) => void;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
  /** Unix milliseconds. */
  readonly clock: () => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}

/** Connects to members of the charter, and disconnects peers that are silent or no longer members. */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #greeter: Greeter;
  readonly #dialer: MemberDialer;
  readonly #keeper: PeerKeeper;
  readonly #liveness = new Liveness(() => performance.now());
  #node: Libp2p | undefined;
  #checks = 0;

  constructor(options: ConnectionsOptions) {
    this.#options = options;
    const { self, network, membership, head, onInteraction, log, clock, random } = options;
    this.#greeter = new Greeter({
      network,
      head,
      isMember: (peer) => membership.current(peer) !== undefined,
      heard: (peer, theirs) => {
        this.#liveness.heard(peer, theirs.seq);
        options.heard(peer, theirs);
      },
      changed: () => {
        this.#keeper.peersChanged();
        options.changed();
      },
      lost: (peer) => {
        this.#liveness.forget(peer);
        this.#keeper.lost(peer);
        options.lost(peer);
      },
      onInteraction,
      log,
      clock,
    });
    const node = (): Libp2p => {
      if (this.#node === undefined) throw new Error('cannot connect to a peer: the overlay is not started');
      return this.#node;
    };
    this.#dialer = new MemberDialer({ self, membership, greeter: this.#greeter, node, log });
    this.#keeper = new PeerKeeper({
      self,
      members: () => membership.all(),
      connected: () => this.#greeter.peers(),
      dial: async (member: Member) => {
        try {
          await this.#dialer.member(member);
        } catch (error) {
          options.dialFailed?.(member, error);
          throw error;
        }
      },
      isFullMesh: options.isFullMesh === true,
      log,
      // Not the wall clock: if that is set back, nobody would be dialed until it has caught up.
      now: () => performance.now(),
      random,
    });
  }

  /** Call it before the node starts. */
  attach(node: Libp2p): void {
    this.#node = node;
    node.addEventListener('connection:open', this.#opened);
    node.addEventListener('connection:close', this.#closed);
  }

  /** Begin to connect to members. Call it after the node has started. */
  async start(): Promise<void> {
    await this.#dialer.rememberAddresses();
    this.#keeper.start();
  }

  /** Stop connecting to members. Call it before the node stops. */
  stop(): void {
    this.#keeper.stop();
  }

  /** Call it after the node has stopped. */
  detach(): void {
    this.#node?.removeEventListener('connection:open', this.#opened);
    this.#node?.removeEventListener('connection:close', this.#closed);
    this.#node = undefined;
  }

  /** Members that are connected and have said hello. */
  peers(): readonly string[] {
    return [...this.#greeter.peers()].filter((peer) => this.#options.membership.current(peer) !== undefined);
  }

  /** A connection to a member, dialed if there is none. */
  to(peer: string, signal: AbortSignal): Promise<Connection> {
    return this.#dialer.peer(peer, signal);
  }

  /** Connect to an address that the charter does not name. The peer there must be a member. */
  dial(address: string): Promise<void> {
    return this.#dialer.address(address);
  }

  /** Hosts at which a member can be dialed: first the one that it is connected from or to, which needs no DNS, then the charter's. */
  hostsOf(peer: string): readonly string[] {
    const named = this.#options.membership.addressesOf(peer);
    if (named.length === 0) return [];
    const connected = this.#greeter.connectionTo(peer)?.remoteAddr ?? [];
    return [...new Set([connected, named].flat().flatMap((address) => hostOf(address) ?? []))];
  }

  /** Answers the hello protocol. */
  answerHello(request: Uint8Array, connection: Connection): Promise<Uint8Array> {
    return this.#greeter.answer(request, connection);
  }

  /** A peer has sent something, such as a report. @param seq of the charter that the peer uses */
  heardFrom(peer: string, seq: number): void {
    this.#liveness.heard(peer, seq);
  }

  /** Disconnect peers that are no longer members. Returns who they were. */
  disconnectNonMembers(): readonly string[] {
    return this.#greeter.disconnectNonMembers();
  }

  /** Tell peers about a new charter, and connect to its members. */
  charterChanged(): void {
    if (this.#node === undefined) return;
    this.#greeter.announce();
    this.#keeper.charterChanged();
    void this.#dialer.rememberAddresses();
  }

  /** Call it every few seconds: disconnects expired members and silent peers, and repeats what may have been lost. */
  check(): void {
    this.#checks += 1;
    const gone = this.disconnectNonMembers();
    if (gone.length > 0) this.#options.log.info({ peers: gone }, 'membership has expired, peers are disconnected');
    for (const peer of this.#liveness.silent()) this.#greeter.probe(peer);
    if (this.#checks % CHECKS_PER_GREETING !== 0) return;
    this.#greeter.announce(this.#liveness.withOtherCharter(this.#options.head()?.seq ?? 0));
    this.#keeper.peersChanged();
    void this.#dialer.rememberAddresses({ again: this.#checks % CHECKS_PER_ADDRESS_BOOK === 0 });
  }

  readonly #opened = ({ detail: connection }: Libp2pEvents['connection:open']): void => {
    if (this.#options.isGuest?.(connection.remotePeer.toString()) === true) return;
    this.#greeter.opened(connection);
    // The connection was let in under the charter of that moment. A newer one may have come since.
    this.#greeter.disconnectNonMembers();
  };

  readonly #closed = ({ detail: connection }: Libp2pEvents['connection:close']): void => {
    this.#greeter.closed(connection);
  };
}
