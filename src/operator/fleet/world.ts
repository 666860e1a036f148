import type { Existing, Pod, PodDisruptionBudget } from '../../lib/kube/index.ts';
import type { DisruptionWorld } from '../disruption/world.ts';
import type { Network, ValidatorFleet, ValidatorNode } from '../kinds.ts';

/** One validator of the fleet, and its pod. */
export interface FleetMember {
  readonly node: Existing<ValidatorNode>;
  readonly pod: Existing<Pod> | undefined;
}

/** Everything known about one fleet at one moment. Its plan and its status depend on nothing else. */
export interface FleetWorld extends DisruptionWorld {
  readonly fleet: Existing<ValidatorFleet>;
  /** Why `fleet` has no replicas here, although the stored one has some. */
  readonly rest?: 'Suspended' | 'Asleep';
  /** With `rest`: those of the stored one. */
  readonly replicasAtRest?: number;
  /** Only a joint network, or one with a chain, has this object. */
  readonly network: Network | undefined;
  /** Whether a fleet of the namespace has `spec.sleep`. */
  readonly maySleep: (fleet: string | undefined) => boolean;
  /** The operator has listened to the network for long enough to call a validator silent. */
  readonly isListening: boolean;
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
  /** Whether the pod of this validator runs on a cordoned node. */
  readonly isCordoned: (node: string) => boolean;
}
