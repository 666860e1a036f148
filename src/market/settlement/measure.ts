import type { CharterJob } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import type { Parts } from './shares.ts';

/** The work of all keys on a job in one period. */
export interface Credited {
  /** What the statement reports. It sets the cost of the period and the next price. */
  readonly work: number;
  /** How the cost is divided. @param funded the fraction of it that the budget covers */
  parts(funded: number): Parts;
}

/** How one version of the rules of pay reads the sheets. */
export interface Measure {
  credited(job: CharterJob, period: number): Credited;
  /** The keys that have done enough to keep a bond. Models stop gaining when they converge, so with `pay: gain` a merge is enough. */
  working(job: CharterJob, period: number): readonly Address[];
}
