import type { Logger } from 'pino';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import type { CharterKeeper } from '../../membership/index.ts';
import {
  decodeSignedCharter,
  encodeSignedCharter,
  type Head,
  InvalidCharterError,
  MAX_CHARTER_BYTES,
  replaces,
} from '../../membership/index.ts';
import { CHARTER_TIMEOUT_MS } from '../limits.ts';
import { Refusal } from '../requests/request-error.ts';
import type { RequestOptions } from '../types.ts';

export const charterProtocol = '/murmuration/charter/1.0.0';

/** Peers that are asked for a charter at a time. With several, one that stalls does not delay the removal of a member. */
const MAX_PULLS = 3;

export interface CharterSyncOptions {
  readonly charters: Pick<CharterKeeper, 'active' | 'adopt'>;
  readonly request: (peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions) => Promise<Uint8Array>;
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

  /** Answers {@link charterProtocol}. */
  async answer(): Promise<Uint8Array> {
    const { active } = this.#options.charters;
    if (active === undefined) throw new Refusal('not-here', 'this peer has no charter yet');
    return encodeSignedCharter(active.signed);
  }

  #pullNewer(): void {
    for (const [peer, head] of this.#heads) {
      if (this.#pulling.size >= MAX_PULLS) return;
      const isNewer = replaces(head, this.#options.charters.active?.head);
      if (isNewer && !this.#pulling.has(peer)) void this.#pull(peer, head);
    }
  }

  async #pull(peer: string, head: Head): Promise<void> {
    const { charters, request, onInvalid, log } = this.#options;
    this.#pulling.add(peer);
    try {
      const options = { timeoutMs: CHARTER_TIMEOUT_MS, maxReplyBytes: MAX_CHARTER_BYTES };
      const bytes = await request(peer, charterProtocol, new Uint8Array(), options);
      await charters.adopt(decodeSignedCharter(bytes));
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
