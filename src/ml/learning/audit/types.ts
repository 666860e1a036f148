import type { Unaudited } from '../../../api/index.ts';
import type { AuditTerms, Claim } from '../../../network/audit/index.ts';

/** Who trains. With the model and the counter of an update, it selects the rows. */
export interface Claimant {
  /** Peer id. */
  readonly validator: string;
  readonly run: number;
}

/** What a commitment says about all of its claims. */
export interface Committed extends Claimant {
  readonly terms: AuditTerms;
}

/** An update to repeat. All of it may be hostile. */
export interface ClaimedUpdate extends Committed {
  readonly claim: Claim;
  /** The start state, as `Learner.openClaim` gives it. */
  readonly state: Uint8Array;
}

/** The outcome of repeating an update. Only `wrong` counts against the claimant, and `incomparable` earns nothing. */
export type Repeated =
  | {
      readonly verdict: 'right';
      /** Whether the update has changed the weights. */
      readonly isChanged: boolean;
      /** Euclidean norm of the start weights. */
      readonly norm: number;
    }
  | { readonly verdict: 'wrong'; readonly what: string }
  | { readonly verdict: 'incomparable'; readonly why: string };

/** Whether the updates of a learner can be audited. */
export type Auditability = { readonly terms: AuditTerms } | { readonly unaudited: Unaudited };
