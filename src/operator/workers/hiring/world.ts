import type { Address, Hex, WorkersView, WorkTerms } from '../../../market/chain/index.ts';
import type { WorkerPlace } from '../../../network/membership/index.ts';
import type { Problem } from '../../chain/problem.ts';
import type { Ledger } from './ledger.ts';

/** A Model with `admit: Enlisted`. */
export interface HiringModel {
  readonly digest: Hex;
  /** It has no addresses or hosts while these are unknown. */
  readonly place: WorkerPlace;
  /** The name of the validator that its Service leads to. */
  readonly host: string | undefined;
  readonly isFinished: boolean;
}

/** Everything known about the enlisted workers of one network at one finalized block. */
export interface Hiring {
  /** `namespace/network`. */
  readonly network: string;
  readonly view: WorkersView;
  readonly ledger: Ledger;
  /** See Allowances.pending. */
  readonly pending?: bigint | undefined;
  /** Undefined once the spec no longer names this contract. Debts are still paid. */
  readonly terms: WorkTerms | undefined;
  readonly models: readonly HiringModel[];
  /** The digests of all Models of the network. */
  readonly existing: readonly Hex[];
  /** How many entries of the charter go to invited workers. */
  readonly invited: number;
  /** The deposits that the owner has revoked. */
  readonly revoked: readonly string[];
  /** The gas account, its tokens, and the active stake keys for which it acts. */
  readonly employer: { readonly address: Address; readonly tokens: bigint; readonly keys: readonly Address[] };
}

/** What controllers know of hiring. `hiring` is undefined until the contract has been read, and stays while it cannot be. */
export interface HiringState {
  readonly hiring?: Hiring | undefined;
  readonly problem?: Problem | undefined;
}
