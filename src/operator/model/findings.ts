import type { PretrainedStatus, ServingPolicy, ShownRounds } from '../../api/index.ts';
import type { DesiredCondition } from '../reconcile/conditions.ts';
import type { ServedStatus } from './served-status.ts';
import type { TargetProgress } from './target-progress.ts';
import type { VersionStatus } from './version-status.ts';
import type { ModelWorld, RecentReport } from './world.ts';

/** The world, and the parts of the new status that the conditions follow from. */
export interface Findings extends ModelWorld {
  /** The reports that are about the current spec and data. */
  readonly reports: readonly RecentReport[];
  readonly goal: TargetProgress;
  /** The value of the served version, if it misses the target. */
  readonly shortfall: string | undefined;
  readonly pretrained: PretrainedStatus | undefined;
  readonly versions: VersionStatus;
  readonly policy: ServingPolicy;
  readonly served: ServedStatus;
  /** Absent for a model without a gate. */
  readonly promoted: DesiredCondition | undefined;
  /** Absent for a model without validation rows. */
  readonly improving: DesiredCondition | undefined;
  readonly commonRounds: ShownRounds | undefined;
  /** The operator has just started and the last status still applies, so missing reports change nothing. */
  readonly isWaiting: boolean;
}
