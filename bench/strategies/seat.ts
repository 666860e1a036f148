import type { Address } from '../../src/market/chain/index.ts';
import type { Ledger } from '../../src/market/settlement/index.ts';
import type { Suspicion } from '../../src/network/audit/index.ts';
import type { JobPace } from '../../src/validator/jobs/job-pace.ts';
import type { Strategy } from './strategies.ts';

/** One key of an owner, with the state of its validator. */
export interface Seat {
  readonly key: Address;
  readonly owner: string;
  readonly weight: number;
  readonly isPlayer: boolean;
  /** Empty unless it is a player. */
  readonly strategy: Strategy;
  readonly ledger: Ledger;
  /** By job. */
  readonly paces: Map<number, JobPace>;
  /** By job and key: the claims that it accepted in the last period with that job. */
  readonly seen: Map<string, number>;
  /** By key. */
  readonly suspicions: Map<Address, Suspicion>;
  /** The steps that it has computed, for training and for audits. */
  cost: number;
}
