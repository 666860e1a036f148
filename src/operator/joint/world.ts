import type { JointNetwork, SeatSpec } from '../../api/index.ts';
import type { ConfigMap, Existing, Pod, Service } from '../../lib/kube/index.ts';
import type { AgreementRecord } from '../agreements/record.ts';
import type { Model, Network, ValidatorNode } from '../kinds.ts';
import type { ReceivedReport } from '../reports/received-report.ts';

/** One entry of `spec.seats`, and what the cluster has for it. */
export interface SeatWorld {
  readonly spec: SeatSpec;
  readonly node: ValidatorNode | undefined;
  /** The Service with its name, whoever has created it. */
  readonly service: Existing<Service> | undefined;
}

/** What the seats of a Network depend on, with one owner or several. */
export interface SeatsWorld {
  readonly network: Existing<Network>;
  /** Unix ms. */
  readonly now: number;
  readonly seats: readonly SeatWorld[];
  /** All validators of the network. */
  readonly validators: readonly {
    readonly node: ValidatorNode;
    readonly pod: Existing<Pod> | undefined;
    readonly received: ReceivedReport | undefined;
  }[];
  /** The Services that the Network controls. */
  readonly services: readonly Existing<Service>[];
}

/** Everything known about a Network of several owners at one moment. Its plan and its status depend on nothing else. */
export interface JointWorld extends SeatsWorld {
  readonly network: Existing<JointNetwork>;
  /** Peer id of our authority. */
  readonly authority: string;
  readonly record: AgreementRecord;
  /** The ConfigMap that the record was read from. */
  readonly stored: Existing<ConfigMap> | undefined;
  /** All Models of the namespace. */
  readonly models: readonly Existing<Model>[];
  /** Whether the operator has listened for long enough to call a seat or an owner silent. */
  readonly isListening: boolean;
}
