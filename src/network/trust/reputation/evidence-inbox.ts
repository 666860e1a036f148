import { createHash } from 'node:crypto';
import { MalformedError } from '../../../lib/codec/index.ts';
import { isFromLaterRelease } from '../votes/messages.ts';
import { decodeEvidence, type Evidence, SameVersionError } from './evidence.ts';

/** Maximum number of message digests to remember. */
const MAX_SEEN = 4096;

/** Deduplicates the evidence that peers report. Each message is verified once, because signature checks are expensive. */
export class EvidenceInbox {
  readonly #seen = new Set<string>();

  /** Decodes and verifies evidence that is new. Messages that honest validators of other releases may send count as seen. */
  take(bytes: Uint8Array): Evidence | 'seen' | 'malformed' {
    const digest = createHash('sha256').update(bytes).digest('base64');
    if (this.#seen.has(digest)) return 'seen';
    if (this.#seen.size >= MAX_SEEN) this.#seen.clear();
    this.#seen.add(digest);
    try {
      return decodeEvidence(bytes);
    } catch (error) {
      if (error instanceof SameVersionError) return 'seen';
      if (error instanceof MalformedError) return isFromLaterRelease(bytes) ? 'seen' : 'malformed';
      throw error;
    }
  }

  /** Clears the seen set. Call it when the members change, since ignored evidence may count now. */
  reset(): void {
    this.#seen.clear();
  }
}
