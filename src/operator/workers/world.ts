import type { Existing, Service } from '../../lib/kube/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { VerdictsReport, WorkersReport } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import type { Entry } from './entries.ts';
import type { HiringState } from './hiring/world.ts';

/** A validator that trains the Model, and whose reports count. */
export interface Host {
  readonly node: string;
  readonly peerId: string;
  readonly isReady: boolean;
  /** Whether its last report is recent. */
  readonly isReporting: boolean;
  readonly report: WorkersReport | undefined;
  readonly stakeKey?: string | undefined;
  /** Whether that report was made under the present charter. */
  readonly hasCharter?: boolean;
  readonly verdicts?: VerdictsReport | undefined;
  /** What is wrong with its own training of the Model. */
  readonly failure?: string | undefined;
}

/** Everything known about the workers of one Model at one moment. */
export interface WorkersWorld {
  readonly model: Existing<Model>;
  /** Unix ms. */
  readonly now: number;
  readonly entries: readonly Entry[];
  readonly revocations?: readonly Entry[];
  /** Undefined unless the Model admits enlisted workers, and its Network hires them. */
  readonly hired?: HiringState | undefined;
  readonly hosts: readonly Host[];
  /** It may belong to something else. */
  readonly service: Existing<Service> | undefined;
  readonly chartered: CharterModel | undefined;
  /** Whether the operator has listened for long enough to call a validator silent. */
  readonly listening: boolean;
}
