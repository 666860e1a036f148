import type { ModelStatus } from '../../api/index.ts';
import type { DesiredCondition } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import type { RoomRule } from './charter-room.ts';
import type { Findings } from './findings.ts';

type Judge = (found: Findings) => DesiredCondition | undefined;

/** What a feature adds to the status of one Model. Its functions are pure. */
export interface ModelPart extends RoomRule {
  /** Why validators do not get the Model. */
  readonly refusals?: readonly Refusal[];
  readonly warning?: string | undefined;
  readonly status?: Partial<ModelStatus>;
  /** A condition of its own, for Models that are trained. */
  readonly condition?: Judge;
  /** Condition Learning, if the feature has ended the training. */
  readonly whyEnded?: Judge;
  /** Condition Learning, if nobody trains and the feature is the cause. */
  readonly whyIdle?: Judge;
}
