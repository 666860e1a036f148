import type { Logger } from 'pino';
import type { Clock } from '../../lib/base/index.ts';
import { type ClusterConfig, Manager, type ManagerOptions } from '../../lib/kube/index.ts';
import type { CreateOverlay } from '../network/overlays.ts';

/** Options of the operator. `murmur operator` takes them from its flags. */
export interface OperatorOptions {
  readonly kubeConfig: ClusterConfig;
  /** The operator's own namespace, with its lease and the authority key. */
  readonly namespace: string;
  readonly podName: string;
  /** Namespaces to manage. Default: all. */
  readonly watchNamespaces?: readonly string[];
  /** Use leader election, so that only one of several replicas is active. */
  readonly leaderElect: boolean;
  /** Default image of validators. */
  readonly image: string;
  /** Secrets with registry credentials that all validators use. Each must exist in the validator's namespace. */
  readonly imagePullSecrets?: readonly string[];
  /** Leave user and group ids of validators to the cluster, as OpenShift requires. */
  readonly clusterUserIds?: boolean;
  /** Refuse `architecture.pretrained.tokenSecretRef`, so that only the grants of fleets decide where a token goes. */
  readonly refuseTokenSecrets?: boolean;
  /** Label pods for the NetworkPolicies of the chart. Without `watchNamespaces`, also copy these to all namespaces with validators. */
  readonly networkPolicies?: boolean;
  /** The release that this process runs, such as `0.1.0`, for its metrics. */
  readonly release?: string;
  /** `host:port` of /metrics; `0` to disable it. */
  readonly metricsAddress: string;
  /** `host:port` of /healthz and /readyz; `0` to disable them. */
  readonly healthAddress: string;
  readonly log: Logger;
  readonly clock?: Clock;
  /** Aborted to stop. */
  readonly signal: AbortSignal;
  /** For tests: creates the overlays that the operator joins. */
  readonly createOverlay?: CreateOverlay;
  /** For tests: time in which the simulated kubelet stops a pod whose object is gone. */
  readonly podStopsWithinMs?: number;
  /** For tests: shorter times than the defaults of {@link Manager}. */
  readonly times?: Pick<
    ManagerOptions,
    'watchTimeoutSeconds' | 'watchIdleMs' | 'watchBehindMs' | 'stuckMs' | 'deadMs' | 'graceMs'
  >;
}
