import type { Existing, Pod, PodDisruptionBudget } from '../../lib/kube/index.ts';
import type { Electorate } from '../disruption/votes.ts';
import type { Model, ModelShard, ValidatorFleet, ValidatorNode } from '../kinds.ts';
import type { ReceivedReport } from '../reports/received-report.ts';

/** One validator of the fleet, and its pod. */
export interface FleetMember {
  readonly node: Existing<ValidatorNode>;
  readonly pod: Existing<Pod> | undefined;
}

/** A validator of any fleet of the network, or of none. */
export interface NetworkMember extends FleetMember {
  /** Its pod is about to be replaced. */
  readonly isReplaced: boolean;
}

/** Everything known about one fleet at one moment. Its plan and its status depend on nothing else. */
export interface FleetWorld {
  readonly fleet: Existing<ValidatorFleet>;
  /** Unix ms. */
  readonly now: number;
  readonly namespaceTerminating: boolean;
  /** The ValidatorNodes of the fleet. */
  readonly members: readonly FleetMember[];
  /** ValidatorNodes of an earlier fleet with the same name, which the fleet needs. */
  readonly restored: readonly Existing<ValidatorNode>[];
  /** Names of other ValidatorNodes in the namespace that begin like those of the fleet. */
  readonly taken: ReadonlySet<string>;
  /** Default image of validators. */
  readonly image: string;
  /**
   * Hash of the pod that a ValidatorNode would get now; undefined while there is no authority key.
   * @param from the fleet with the template that the ValidatorNode was made from
   */
  readonly podHash: (node: ValidatorNode, from: ValidatorFleet) => string | undefined;
  /** The PodDisruptionBudget with the fleet's name. */
  readonly budget: Existing<PodDisruptionBudget> | undefined;
  /** Shards of which validators of the fleet hold copies. */
  readonly shards: readonly ModelShard[];
  /** Whether the pod of this validator runs on a cordoned node. */
  readonly isCordoned: (node: string) => boolean;
  /** Validators of the network that can be given shards and are not on a cordoned node. Expensive: it checks all validators. */
  readonly spares: () => ReadonlySet<string>;
  /** Models of the network. */
  readonly models: readonly Model[];
  /** The last report of a validator. */
  readonly received: (node: string) => ReceivedReport | undefined;
  /** Expensive. */
  readonly networkMembers: () => readonly NetworkMember[];
  /** All voters of the network, including those of other fleets. Expensive. */
  readonly electorate: () => Electorate;
}
