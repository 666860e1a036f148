import type { ModelStatus, ValidatorNodeStatus } from '../../api/index.ts';
import type {
  ConfigMap,
  Controller,
  EventNote,
  Existing,
  Manager,
  ObjectKey,
  ReconcileContext,
  Stores,
} from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import type { ModelPart } from '../model/part.ts';
import type { Authority } from '../network/authority-keeper.ts';
import type { CharterPart } from '../network/part.ts';
import type { NodeWorld } from '../node/world.ts';

/** An optional feature, as the core sees it. It reads the caches here, and gives planners only data and pure functions. */
export interface Feature {
  /** Adds its own controllers and tasks, and its watches to those controllers of the core that it contributes to. */
  register?(
    manager: Manager,
    core: { readonly network: Controller<ConfigMap>; readonly model: Controller<Model> },
  ): void;
  /** Its parts of the next charter. With `wait`, none is written until the feature wakes the network. */
  charter?(stores: Stores, network: ObjectKey, authority: Authority): Promise<readonly CharterPart[] | 'wait'>;
  readonly model?: {
    /** @param context to write children of its own */
    part(stores: Stores, model: Existing<Model>, context: ReconcileContext): ModelPart | Promise<ModelPart>;
    /** Its fields whose changes are written at once. */
    importantFields?(status: ModelStatus): unknown;
    events?(before: ModelStatus | undefined, next: ModelStatus): readonly EventNote[];
  };
  readonly node?: NodeFeature;
}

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
