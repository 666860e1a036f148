import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import { errorMessage } from '../../lib/base/index.ts';
import { type Charter, memoryCharterStore, type SignedCharter } from '../../network/membership/index.ts';
import {
  createOverlay as createRealOverlay,
  type Overlay,
  type OverlayOptions,
  type ProtocolServer,
  serve,
} from '../../network/overlay/index.ts';
import { VOTING_SET_PROTOCOL, type VotingSet } from '../../network/trust/index.ts';
import { networkKey } from '../objects/network-key.ts';
import type { Stakes } from '../reports/network-reports.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import type { Authority } from './authority-keeper.ts';
import { withNewerModels } from './newer-models.ts';

/** Time between two attempts to connect to validators. */
export const DIAL_MS = 3_000;
/** The operator connects to this many validators directly. Reports of the others reach it by gossip. */
const ENOUGH_PEERS = 8;

/** Creates an overlay. Passed in, so that tests need no sockets. */
export type CreateOverlay = (options: OverlayOptions) => Overlay;

export interface OverlaysOptions {
  readonly reports: ValidatorReports;
  readonly log: Logger;
  readonly create?: CreateOverlay;
}

/** A charter with the voting sets that it names, by digest. */
export interface PublishedCharter {
  readonly signed: SignedCharter;
  readonly charter: Charter;
  readonly sets: ReadonlyMap<string, VotingSet>;
  /** Only if the weights in the charter are fixed. */
  readonly stakes?: Stakes | undefined;
}

/** Registers protocols before an overlay starts. The function that it returns is called when the operator leaves the network. */
type JoinListener = (network: string, overlay: ProtocolServer) => () => unknown;

interface Joined {
  readonly onLeave: readonly (() => unknown)[];
  readonly overlay: Overlay;
  readonly started: Promise<void>;
  readonly dialing: Set<string>;
  /** The last charter that was sent, to avoid checking it again. */
  published: SignedCharter | undefined;
  /** Its voting sets, by digest. Validators request them. */
  sets: PublishedCharter['sets'];
  stakes?: Stakes | undefined;
  /** Number of dials so far. */
  dialed: number;
  /** Time of the last dials. Monotonic ms. */
  dialedAt: number;
  peerSeq: number;
  peerCharter: Charter | undefined;
}

/**
 * Makes the leading operator a peer in the overlay of each network. There it publishes charters, and receives reports and
 * votes.
 */
export class Overlays {
  readonly #options: OverlaysOptions;
  readonly #joined = new Map<string, Joined>();
  readonly #leaving = new Set<Promise<void>>();
  readonly #listeners: JoinListener[] = [];

  constructor(options: OverlaysOptions) {
    this.#options = options;
  }

  onJoin(listener: JoinListener): void {
    this.#listeners.push(listener);
  }

  /** Highest number of a charter that peers have and that was signed by the operator's key; 0 if there is none. */
  peerSeq(network: string): number {
    return this.#joined.get(network)?.peerSeq ?? 0;
  }

  /** The charter with the highest number that peers have; undefined if there is none. */
  peerCharter(network: string): Charter | undefined {
    return this.#joined.get(network)?.peerCharter;
  }

  /**
   * Publishes a charter, after joining the network if necessary. Does not wait for any peer.
   * @throws InvalidCharterError when the charter breaks the overlay's rules
   */
  async publish(
    network: string,
    { signed, charter, sets, stakes }: PublishedCharter,
    authority: Authority,
  ): Promise<void> {
    const { reports } = this.#options;
    const joined = this.#joined.get(network) ?? this.#join(network, signed, authority);
    if (joined.published === signed && isDeepStrictEqual(joined.stakes, stakes)) return;
    joined.sets = sets;
    joined.stakes = stakes;
    reports.join(network, charter, sets, stakes);
    try {
      await joined.started;
    } catch (error) {
      // The next attempt begins with a new peer.
      await this.leave(network);
      throw error;
    }
    await joined.overlay.adopt(signed);
    joined.published = signed;
    joined.peerSeq = Math.max(joined.peerSeq, charter.seq);
  }

  /**
   * Connects to validators, unless there are enough connections. Attempts are at least {@link DIAL_MS} apart.
   * @param addresses by peer id
   * @returns whether there are enough connections
   */
  dial(network: string, addresses: ReadonlyMap<string, string>): boolean {
    const joined = this.#joined.get(network);
    if (joined === undefined) return false;
    const connected = new Set(joined.overlay.peers());
    const enough = Math.min(ENOUGH_PEERS, addresses.size);
    const wanting = [...addresses].filter(([peer]) => !connected.has(peer));
    if (connected.size >= enough) return true;
    if (performance.now() - joined.dialedAt < DIAL_MS) return false;
    joined.dialedAt = performance.now();
    // Different validators each time, since the first ones may be unreachable.
    const first = joined.dialed % wanting.length;
    joined.dialed += ENOUGH_PEERS;
    for (const [peer, address] of [...wanting.slice(first), ...wanting.slice(0, first)].slice(0, ENOUGH_PEERS)) {
      if (joined.dialing.has(peer)) continue;
      joined.dialing.add(peer);
      joined.overlay
        .dial(address)
        .catch((error: unknown) => {
          this.#options.log.debug(
            { network, peer, address, err: errorMessage(error) },
            'a validator cannot be reached yet',
          );
        })
        .finally(() => joined.dialing.delete(peer));
    }
    return false;
  }

  /** The overlay of a network, once it is connected to a validator. @throws Error if that cannot be reached */
  async reach(network: string, peerId: string, address: string | undefined): Promise<Overlay> {
    const overlay = this.#joined.get(network)?.overlay;
    if (overlay === undefined) throw new Error(`the operator is not a peer of network ${network} yet`);
    if (address !== undefined && !overlay.peers().includes(peerId)) await overlay.dial(address);
    return overlay;
  }

  /** Leaves a network. Nothing is sent or received from now on. Resolves when the last connection is closed. */
  async leave(network: string): Promise<void> {
    const joined = this.#joined.get(network);
    if (joined === undefined) return;
    this.#joined.delete(network);
    this.#options.reports.leave(network);
    for (const listener of joined.onLeave) listener();
    const left = joined.overlay
      .stop()
      .catch((error: unknown) =>
        this.#options.log.warn({ network, err: errorMessage(error) }, 'an overlay did not stop cleanly'),
      )
      .finally(() => this.#leaving.delete(left));
    this.#leaving.add(left);
    await left;
  }

  /** Leaves every network, and waits until all connections are closed. */
  async leaveAll(): Promise<void> {
    for (const network of [...this.#joined.keys()]) void this.leave(network);
    await Promise.all(this.#leaving);
  }

  #join(network: string, signed: SignedCharter, authority: Authority): Joined {
    const { reports, log, create = createRealOverlay } = this.#options;
    const overlay = create({
      network,
      identity: authority.overlayKey,
      authority: authority.peerId,
      listen: [],
      charters: memoryCharterStore(signed),
      log: log.child({ network }),
    });
    serve(overlay, VOTING_SET_PROTOCOL, ({ set }) => this.#joined.get(network)?.sets.get(set));
    overlay.subscribe('reports', (report, from) => reports.onReport(network, report, from));
    overlay.subscribe('votes', (bytes, from) => {
      try {
        reports.onVotes(network, bytes);
      } catch (error) {
        log.debug({ network, peer: from, err: errorMessage(error) }, 'a message of topic votes is not well formed');
      }
    });
    const joined: Joined = {
      overlay,
      onLeave: this.#listeners.map((listener) => listener(network, overlay)),
      started: overlay.start(),
      dialing: new Set(),
      published: undefined,
      sets: new Map(),
      dialed: 0,
      dialedAt: Number.NEGATIVE_INFINITY,
      peerSeq: 0,
      peerCharter: undefined,
    };
    overlay.onCharter((charter) => {
      if (charter.seq <= joined.peerSeq) return;
      joined.peerSeq = charter.seq;
      joined.peerCharter = withNewerModels(charter);
      const [namespace = '', name = ''] = network.split('/');
      reports.networks.wake(networkKey(namespace, name));
    });
    this.#joined.set(network, joined);
    return joined;
  }
}
