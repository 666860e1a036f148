import { customResourceDefinition, KINDS, type KindName } from '../../../../src/api/index.ts';
import type { Definition, Facts, NetworkPolicy, ResourceQuota } from '../../../../src/cli/doctor/facts.ts';
import type { Lease, Node, Pod } from '../../../../src/lib/kube/index.ts';
import { fleet, now, readyNode } from '../fleet/objects.ts';

const meta = (name: string, more: object = {}) => ({ metadata: { name, ...more } });
const at = (ms: number): string => new Date(now + ms).toISOString();

export const pod = (name: string, namespace: string, ready: boolean, labels: object = {}): Pod =>
  ({
    ...meta(name, { namespace, labels }),
    spec: { containers: [{ name: 'operator', image: 'murmuration:0.1.0', args: ['operator'] }] },
    status: { conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
  }) as unknown as Pod;

export const lease = (name: string, holderIdentity: string, renewed: number, noted = renewed): Lease =>
  ({
    ...meta(name, {
      managedFields: [
        { manager: 'kubelet', time: at(noted), fieldsV1: { 'f:spec': { 'f:renewTime': {} } } },
        { manager: 'kubectl', time: at(0), fieldsV1: { 'f:metadata': {} } },
      ],
    }),
    spec: { holderIdentity, renewTime: at(renewed) },
  }) as unknown as Lease;

export const node = (name: string, allocatable: object = {}): Node =>
  ({ ...meta(name), status: { allocatable } }) as unknown as Node;

export const quota = (hard: object, used: object = {}): ResourceQuota =>
  ({ ...meta('team'), status: { hard, used } }) as unknown as ResourceQuota;

export const policy = (name: string, spec: object): NetworkPolicy => ({ ...meta(name), spec }) as NetworkPolicy;

export const storageClass = (name: string, isDefault: boolean, allowVolumeExpansion: boolean) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name, annotations: { 'storageclass.kubernetes.io/is-default-class': String(isDefault) } },
  allowVolumeExpansion,
});

export const definitions = (): readonly Definition[] =>
  (Object.keys(KINDS) as readonly KindName[]).map((name) => customResourceDefinition(name) as unknown as Definition);

/** A cluster in which everything is fine. */
export const healthy = (): Facts => ({
  release: '0.1.0',
  isEmbedded: false,
  server: 'https://there',
  namespace: 'default',
  where: '-n default',
  version: 'v1.33.2',
  serverAheadMs: 300,
  serverNow: now,
  definitions: { value: definitions() },
  operators: {
    value: [pod('operator-x', 'murmuration-system', true, { 'app.kubernetes.io/component': 'operator' })],
  },
  leases: { value: [lease('murmuration-operator', 'operator-x_1f', -4000)] },
  user: 'dana@example.org',
  denied: [],
  listed: { value: { fleets: [fleet(1, 1)], nodes: [readyNode('lone')], models: [], shards: [] } },
  networks: { value: [] },
  storageClasses: { value: [storageClass('standard', true, true)] },
  nodes: { value: [node('worker')] },
  nodeLeases: { value: [lease('worker', 'worker', -7000)] },
  devices: undefined,
  dnsPods: { value: [pod('coredns-1', 'kube-system', true)] },
  ownNamespace: { value: { apiVersion: 'v1', kind: 'Namespace', ...meta('default') } },
  limitRanges: { value: { names: [], refused: [] } },
  quotas: { value: [] },
  policies: { value: [] },
  admission: {
    value: [
      {
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind: 'ValidatingAdmissionPolicyBinding',
        metadata: { name: 'murmuration-secrets' },
      },
    ],
  },
});
