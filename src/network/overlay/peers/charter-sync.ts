import type { Logger } from 'pino';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import {
  type CharterKeeper,
  decodeSignedCharter,
  encodeSignedCharter,
  type Head,
  InvalidCharterError,
  MAX_CHARTER_BYTES,
  replaces,
  type SignedCharter,
} from '../../membership/index.ts';
import { ask, declareProtocol, MEMBERS, NO_REQUEST, type Requester } from '../../protocol/index.ts';
import { Refusal } from '../requests/request-error.ts';

/** Asks a peer for the charter that it uses. */
export const CHARTER_PROTOCOL = declareProtocol({
  id: '/murmuration/charter/1.0.0',
  callers: MEMBERS,
  request: NO_REQUEST,
  reply: { maxBytes: MAX_CHARTER_BYTES, encode: encodeSignedCharter, decode: decodeSignedCharter },
  // Enough for 1 MiB over a slow link.
  timeoutMs: 20_000,
  maxConcurrentPerPeer: 2,
});

/** Peers that are asked for a charter at a time. With several, one that stalls does not delay the removal of a member. */
const MAX_PULLS = 3;

export interface CharterSyncOptions {
  readonly charters: Pick<CharterKeeper, 'active' | 'adopt'>;
  readonly network: Requester;
  /** A peer sent a charter that is not valid. */
  readonly onInvalid: (peer: string) => void;
  readonly log: Logger;
}

/**
 * Exchanges charters with connected peers: gives ours to those that ask, and gets the charter of a peer that has a newer one. After a
 * failure that peer is asked again only when it says hello again.
 */
export class CharterSync {
  readonly #options: CharterSyncOptions;
  /** The charter that each connected peer uses. */
  readonly #heads = new Map<string, Head>();
  readonly #pulling = new Set<string>();

  constructor(options: CharterSyncOptions) {
    this.#options = options;
  }

  /** A peer said which charter it uses. */
  heard(peer: string, head: Head): void {
    this.#heads.set(peer, head);
    this.#pullNewer();
  }

  forget(peer: string): void {
    this.#heads.delete(peer);
  }

  /** Answers {@link CHARTER_PROTOCOL}. */
  answer(): SignedCharter {
    const { active } = this.#options.charters;
    if (active === undefined) throw new Refusal('not-here', 'this peer has no charter yet');
    return active.signed;
  }

  #pullNewer(): void {
    for (const [peer, head] of this.#heads) {
      if (this.#pulling.size >= MAX_PULLS) return;
      const isNewer = replaces(head, this.#options.charters.active?.head);
      if (isNewer && !this.#pulling.has(peer)) void this.#pull(peer, head);
    }
  }

  async #pull(peer: string, head: Head): Promise<void> {
    const { charters, network, onInvalid, log } = this.#options;
    this.#pulling.add(peer);
    try {
      await charters.adopt(await ask(network, peer, CHARTER_PROTOCOL, undefined));
    } catch (error) {
      if (error instanceof InvalidCharterError) onInvalid(peer);
      log.info({ peer, seq: head.seq, reason: shortErrorMessage(error) }, 'could not get a newer charter from a peer');
    } finally {
      this.#pulling.delete(peer);
      // Ask once for each announcement, so that a peer that announces more than it gives is not asked in a loop.
      if (this.#heads.get(peer) === head) this.#heads.delete(peer);
    }
    this.#pullNewer();
  }
}
