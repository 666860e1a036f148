import { z } from 'zod';
import type { Tally } from '../../audit/index.ts';
import { count, peerIdText, uidText } from '../../membership/index.ts';

/** What the sender has found in its audits of one validator and model. */
export interface AuditReport extends Tally {
  /** uid of the model. */
  readonly model: string;
  readonly peerId: string;
}

export const auditReportSchema = z.object({
  model: uidText,
  peerId: peerIdText,
  claimed: count,
  audited: count,
  failed: count,
  doubted: count.exactOptional(),
  stride: count.exactOptional(),
});

/** How long a tally counts that is not named again. A turn through all tallies of a large fleet takes a few minutes. */
const KEPT_MS = 15 * 60_000;
/** Maximum number of tallies that are kept of one auditor. */
const MAX_KEPT = 4096;

/** All tallies of one auditor. A report has room for a few, so they are named in turn. */
export class AuditsInTurn {
  readonly #named = new Map<string, { readonly audit: AuditReport; readonly at: number }>();

  /** Adds the tallies of earlier reports to those of a new one. @param now monotonic time in milliseconds */
  complete(audits: readonly AuditReport[], now: number): readonly AuditReport[] {
    for (const [key, { at }] of this.#named) if (now - at > KEPT_MS) this.#named.delete(key);
    for (const audit of audits) {
      const key = `${audit.peerId}/${audit.model}`;
      if (this.#named.has(key) || this.#named.size < MAX_KEPT) this.#named.set(key, { audit, at: now });
    }
    return [...this.#named.values()].map(({ audit }) => audit);
  }
}
