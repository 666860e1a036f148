import type { Model, ModelShard, Network, ValidatorFleet, ValidatorNode } from '../../api/index.ts';

/** The custom resources of one namespace. */
export interface Listed {
  readonly fleets: readonly ValidatorFleet[];
  readonly nodes: readonly ValidatorNode[];
  readonly models: readonly Model[];
  readonly shards: readonly ModelShard[];
  /** Absent if they were not read. */
  readonly networks?: readonly Network[];
}
