import { createHash } from 'node:crypto';
import { MalformedError } from '../../codec/index.ts';
import { isFromLaterRelease } from '../votes/messages.ts';
import { decodeEvidence, type Evidence, SameVersionError } from './evidence.ts';

/** Most messages whose digest is remembered. */
const MAX_SEEN = 4096;

/** Evidence as peers report it again and again. Each message is verified once, because signatures take much time. */
export class EvidenceInbox {
  readonly #seen = new Set<string>();

  /** Decodes and verifies evidence that was not taken before. What honest validators of other releases may send counts as seen. */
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

  /** Takes everything again, because other things count now. */
  reset(): void {
    this.#seen.clear();
  }
}
