import { z } from 'zod';
import { MAX_REFUSALS, PeerRefusal } from '../../../api/index.ts';
import { count, peerIdText } from '../../membership/index.ts';

/** What the sender of a report has refused of one peer. */
export const RefusedPeer = PeerRefusal.omit({ by: true, of: true }).extend({
  peer: peerIdText,
  /** That of the last rejected version, or 0. */
  height: count,
});
export type RefusedPeer = z.output<typeof RefusedPeer>;

/** What a validator tells its own operator, which gets no reports of other owners. */
export const DisputeReport = z.object({
  /** Its own, and those of other owners. */
  refusals: z.array(PeerRefusal).max(MAX_REFUSALS),
  /** Rejections keep versions from being certified. */
  isDeadlocked: z.boolean(),
});
export type DisputeReport = z.output<typeof DisputeReport>;
