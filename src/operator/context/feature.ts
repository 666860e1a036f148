import type { ConfigMap, Controller, Manager } from '../../lib/kube/index.ts';
import type { Model } from '../kinds.ts';
import type { ModelFeature } from '../model/part.ts';
import type { CharterFeature } from '../network/part.ts';
import type { NodeFeature } from '../node/part.ts';

/** An optional feature, as the core sees it. It reads the caches here, and gives planners only data and pure functions. */
export interface Feature extends CharterFeature {
  /** Adds its own controllers and tasks, and its watches to those controllers of the core that it contributes to. */
  register?(
    manager: Manager,
    core: { readonly network: Controller<ConfigMap>; readonly model: Controller<Model> },
  ): void;
  readonly model?: ModelFeature;
  readonly node?: NodeFeature;
}
