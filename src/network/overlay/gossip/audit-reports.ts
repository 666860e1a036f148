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
