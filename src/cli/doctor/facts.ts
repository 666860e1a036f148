/** What `murmur doctor` has read from the cluster. The checks are pure functions of it. */
import type { Network } from '../../api/index.ts';
import type { Listed } from '../../client/cluster/list.ts';
import type { KubeObject, Lease, Namespace, Node, Pod } from '../../lib/kube/index.ts';
import type { Permission } from './permissions.ts';

/** Something that was read, or why it is not known. NotServed: the cluster has no such kind. */
export type Read<T> = { readonly value: T } | { readonly unknown: 'Forbidden' | 'NotServed' };

/** A CustomResourceDefinition. */
export interface Definition extends KubeObject {
  readonly spec: {
    readonly versions: readonly {
      readonly name: string;
      readonly served: boolean;
      readonly schema?: { readonly openAPIV3Schema?: object };
    }[];
  };
}

export interface StorageClass extends KubeObject {
  readonly allowVolumeExpansion?: boolean;
}

export interface ResourceQuota extends KubeObject {
  readonly spec?: { readonly scopes?: readonly string[]; readonly scopeSelector?: object };
  readonly status?: {
    readonly hard?: Readonly<Record<string, string>>;
    readonly used?: Readonly<Record<string, string>>;
  };
}

/** A selector of labels. An empty one selects everything. */
export interface LabelSelector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

/** One rule of a NetworkPolicy. Without peers it allows all, without ports every port. */
export interface PolicyRule {
  readonly from?: readonly PolicyPeer[];
  readonly to?: readonly PolicyPeer[];
  readonly ports?: readonly {
    readonly protocol?: string;
    readonly port?: number | string;
    readonly endPort?: number;
  }[];
}

export interface PolicyPeer {
  readonly podSelector?: LabelSelector;
  readonly namespaceSelector?: LabelSelector;
  readonly ipBlock?: object;
}

export interface NetworkPolicy extends KubeObject {
  readonly spec: {
    readonly podSelector?: LabelSelector;
    readonly policyTypes?: readonly string[];
    readonly ingress?: readonly PolicyRule[];
    readonly egress?: readonly PolicyRule[];
  };
}

/** The LimitRanges of the namespace, and the fleets and validators whose next pod or volume they would refuse. */
export interface LimitRanges {
  readonly names: readonly string[];
  readonly refused: readonly { readonly of: string; readonly fix: string }[];
}

export interface Facts {
  /** Release of this program, such as 0.1.0. */
  readonly release: string;
  /** Whether it is an embedded cluster, which needs less. */
  readonly isEmbedded: boolean;
  readonly server: string;
  readonly namespace: string;
  /** Flags that select this cluster and namespace. */
  readonly where: string;
  /** Version of the API server, such as v1.33.0. */
  readonly version: string;
  /** How far the clock of the API server is ahead of that of this machine, ms. Unknown if a proxy removed its time. */
  readonly serverAheadMs: number | undefined;
  /** Clock of the API server, unix ms. */
  readonly serverNow: number;
  readonly definitions: Read<readonly Definition[]>;
  /** Pods of operators in all namespaces, or in the default one for operators. */
  readonly operators: Read<readonly Pod[]>;
  /** Their leases. */
  readonly leases: Read<readonly Lease[]>;
  /** Name of the user, if the API server tells it. */
  readonly user: string | undefined;
  /** What commands need, and the user may not do. */
  readonly denied: readonly Permission[];
  readonly listed: Read<Listed>;
  /** The joint networks of the namespace. */
  readonly networks: Read<readonly Network[]>;
  readonly storageClasses: Read<readonly StorageClass[]>;
  readonly nodes: Read<readonly Node[]>;
  /** The heartbeat leases of kubelets. */
  readonly nodeLeases: Read<readonly Lease[]>;
  /** Number of devices that drivers offer for dynamic resource allocation; read only if a validator asks for one. */
  readonly devices: Read<number> | undefined;
  readonly dnsPods: Read<readonly Pod[]>;
  readonly ownNamespace: Read<Namespace>;
  readonly quotas: Read<readonly ResourceQuota[]>;
  readonly limitRanges: Read<LimitRanges>;
  readonly policies: Read<readonly NetworkPolicy[]>;
  /** The bindings of our admission policy. */
  readonly admission: Read<readonly KubeObject[]>;
}
