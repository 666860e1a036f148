import type { Claim } from '../../../../../network/audit/index.ts';
import type { ClaimedUpdate, Committed, Repeated } from '../../../audit/types.ts';
import { operation } from '../../core/operation.ts';

/** With `learning.audit`, a learner claims its updates, and repeats those of others. */
export const auditOperations = {
  /** The claims of the updates since the last call, with consecutive counters. Their start states are kept for 10 s or more from now. */
  takeClaims: operation<() => Claim[]>({ keepsWeights: true }),
  /**
   * The start state of an own claim, if it is still kept and repeating the update gives exactly this claim.
   * @param committed the signed commitment. It is checked too, in case it was damaged before it was signed
   */
  openClaim: operation<(claim: Claim, committed?: Committed) => Uint8Array | undefined>({ keepsWeights: true }),
  /** Repeats the update of any validator. Training is not affected. Never rejects because of its content. The state is copied. */
  repeat: operation<(update: ClaimedUpdate) => Repeated>(),
};
