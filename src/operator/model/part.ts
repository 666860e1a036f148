import type { ModelStatus } from '../../api/index.ts';
import type { EventNote, Existing, ReconcileContext, Stores } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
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
  /** Condition Ready, if enough validators are reporting and the feature knows why the Model is not ready. */
  readonly whyNotReady?: Judge;
  /** Condition Serving, if the feature computes the answers and knows why it cannot. */
  readonly serving?: Judge;
  /** Condition Learning, if the feature has ended the training, or trains the Model in its own way. */
  readonly learning?: Judge;
  /** Condition Learning, if nobody trains and the feature is the cause. */
  readonly whyIdle?: Judge;
  /** For children that are due without any event. */
  readonly requeueAfterMs?: number | undefined;
}

/** What a feature does for each Model. */
export interface ModelFeature {
  /** @param context to write children of its own */
  part(stores: Stores, model: Existing<Model>, context: ReconcileContext): ModelPart | Promise<ModelPart>;
  /** Its fields whose changes are written at once. */
  importantFields?(status: ModelStatus): unknown;
  events?(before: ModelStatus | undefined, next: ModelStatus): readonly EventNote[];
}
