import type { Existing, Pod } from '../../lib/kube/index.ts';
import type { Model, ModelShard, ValidatorNode } from '../kinds.ts';
import type { ReceivedReport } from '../reports/received-report.ts';
import type { Electorate } from './votes.ts';

/** A validator of any fleet of the network, or of none. */
export interface NetworkMember {
  readonly node: Existing<ValidatorNode>;
  readonly pod: Existing<Pod> | undefined;
  /** Its pod is about to be replaced. */
  readonly isReplaced: boolean;
}

/** What decides whether validators of a network may be stopped: those of a fleet, or a single one. */
export interface DisruptionWorld {
  /** Unix ms. */
  readonly now: number;
  /** Shards of which these validators hold copies. */
  readonly shards: readonly ModelShard[];
  /** Validators of the network that can be given shards and are not on a cordoned node. Expensive: it checks all validators. */
  readonly spares: () => ReadonlySet<string>;
  /** Models of the network. */
  readonly models: readonly Model[];
  /** The last report of a validator. */
  readonly received: (node: string) => ReceivedReport | undefined;
  /** Expensive. */
  readonly networkMembers: () => readonly NetworkMember[];
  /** All voters of the network, of whichever fleet. Expensive. */
  readonly electorate: () => Electorate;
}
