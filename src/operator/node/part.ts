import type { ValidatorNodeStatus } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import type { NodeWorld } from './world.ts';

/** What a feature shows on a ValidatorNode. */
export interface NodeFeature {
  /** Adds its fields to the new status. @param models those of the network */
  status(status: ValidatorNodeStatus, world: NodeWorld, models: readonly Model[]): ValidatorNodeStatus;
  /** Its fields whose changes are written at once. */
  importantFields?(status: ValidatorNodeStatus): unknown;
  events?(before: ValidatorNodeStatus | undefined, next: ValidatorNodeStatus): readonly EventNote[];
  /** For fields that change without any event. */
  requeueAfterMs?(status: ValidatorNodeStatus): number | undefined;
}
