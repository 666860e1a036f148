import { describe, expect, it } from 'vitest';
import { LABELS } from '../../../../src/api/index.ts';
import {
  difference,
  type Existing,
  type KubeObject,
  type Node,
  type PersistentVolumeClaim,
  type Pod,
  type PodDisruptionBudget,
  type Secret,
  type Service,
} from '../../../../src/lib/kube/index.ts';
import { buildDisruptionBudget } from '../../../../src/operator/fleet/children/disruption-budget.ts';
import type { ValidatorNode } from '../../../../src/operator/kinds.ts';
import { dialable } from '../../../../src/operator/network/plan.ts';
import { buildKeySecret } from '../../../../src/operator/node/children/key-secret.ts';
import { buildService } from '../../../../src/operator/node/children/service.ts';
import { isControlledBy, isLabelled } from '../../../../src/operator/node/ownership.ts';
import { podCondition } from '../../../../src/operator/node/pod-state.ts';
import { isOwnKey } from '../../../../src/operator/objects/key-secret.ts';
import { isNodeUnreachable, isPodReady, podHashOf } from '../../../../src/operator/objects/pod.ts';
import {
  trimBudget,
  trimKubeNode,
  trimNode,
  trimPod,
  trimSecret,
  trimService,
  trimVolume,
} from '../../../../src/operator/watch/trim-objects.ts';
import { Cluster, NAMESPACE } from '../cluster.ts';

const cluster = new Cluster();
const node = cluster.put({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'ValidatorNode',
  metadata: {
    name: 'flock-0',
    namespace: NAMESPACE,
    labels: { [LABELS.fleet]: 'flock', team: 'birds' },
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}', 'murmuration/shape': 'abc' },
  },
  spec: { network: 'default' },
} as KubeObject) as Existing<ValidatorNode>;

const existing = <T extends KubeObject>(kind: string, more: object): Existing<T> =>
  ({
    apiVersion: 'v1',
    kind,
    metadata: {
      name: 'flock-0',
      namespace: NAMESPACE,
      uid: 'u1',
      resourceVersion: '7',
      creationTimestamp: '2026-11-21T12:00:00Z',
      labels: { [LABELS.node]: 'flock-0', [LABELS.network]: 'default', 'app.kubernetes.io/name': 'x' },
      annotations: { 'murmuration.dev/pod-hash': 'h1', someone: 'else' },
      ownerReferences: [
        { apiVersion: node.apiVersion, kind: node.kind, name: 'flock-0', uid: node.metadata.uid, controller: true },
      ],
    },
    ...more,
  }) as unknown as Existing<T>;

const container = (state: object, more: object = {}): object => ({
  name: 'validator',
  image: 'murmuration:0.1.0',
  restartCount: 3,
  ready: false,
  state,
  ...more,
});
const oom = { lastState: { terminated: { reason: 'OOMKilled', exitCode: 137 } } };
const statuses: readonly object[] = [
  {},
  { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', message: 'Insufficient cpu.' }] },
  {
    phase: 'Pending',
    containerStatuses: [container({ waiting: { reason: 'ErrImagePull', message: 'no such image' } })],
  },
  { phase: 'Running', containerStatuses: [container({ waiting: { reason: 'CrashLoopBackOff' } }, oom)] },
  { phase: 'Running', initContainerStatuses: [container({ waiting: { reason: 'CreateContainerConfigError' } })] },
  { phase: 'Running', podIP: '127.0.1.1', containerStatuses: [container({ running: {} })] },
  {
    phase: 'Running',
    podIP: '127.0.1.1',
    conditions: [
      { type: 'Ready', status: 'True', lastTransitionTime: '2026-11-21T12:00:00Z' },
      { type: 'PodScheduled', status: 'True' },
      { type: 'Initialized', status: 'True' },
    ],
    containerStatuses: [container({ running: {} })],
  },
  { phase: 'Failed', message: 'Evicted.' },
];

describe('the cached part', () => {
  it.each(statuses)('of a pod with status %j is enough for all controllers', (status) => {
    const pod = existing<Pod>('Pod', {
      spec: {
        nodeName: 'm1',
        imagePullSecrets: [{ name: 'registry' }],
        resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'one-gpu' }],
        containers: [{ name: 'validator', image: 'murmuration:0.1.0', args: ['validator'] }],
      },
      status,
    });
    const slim = trimPod(pod);
    expect(podCondition(slim, undefined)).toEqual(podCondition(pod, undefined));
    expect(isPodReady(slim)).toBe(isPodReady(pod));
    expect(podHashOf(slim)).toBe(podHashOf(pod));
    expect(isControlledBy(slim, node)).toBe(isControlledBy(pod, node));
    expect(slim.spec?.containers[0]?.image).toBe('murmuration:0.1.0');
    expect([slim.status?.phase, slim.status?.message]).toEqual([pod.status?.phase, pod.status?.message]);
    const known = { ...node, status: { peerId: 'p', conditions: [] } } as unknown as ValidatorNode;
    expect(dialable({ nodes: [{ node: known, pod: slim }] })).toEqual(dialable({ nodes: [{ node: known, pod }] }));
    expect(trimPod(slim)).toEqual(slim);
  });

  it("of a ValidatorNode is everything except kubectl's annotation with a copy of it", () => {
    const { annotations, ...metadata } = node.metadata;
    expect(trimNode(node)).toEqual({
      ...node,
      metadata: { ...metadata, annotations: { 'murmuration/shape': annotations?.['murmuration/shape'] } },
    });
    expect(trimNode(trimNode(node))).toEqual(trimNode(node));
  });

  it('is the same object for equal specs', () => {
    const copy = structuredClone(node);
    expect(trimNode(copy).spec).toBe(trimNode(node).spec);
  });

  it('is not remembered for ever', () => {
    const labelsOf = (n: number) =>
      trimNode({ metadata: { labels: { n: `${n}` } } } as unknown as typeof node).metadata.labels;
    const first = labelsOf(0);
    for (let n = 1; n <= 10_000; n++) labelsOf(n);
    expect(labelsOf(0)).not.toBe(first);
  });

  it('of a Service has every field that the operator sets', () => {
    const built = buildService(node);
    const edited = { ...built, spec: { ...built.spec, ports: [{ port: 1 }] } };
    const live = (service: object): Existing<Service> =>
      ({ ...service, metadata: { ...built.metadata, uid: 'u1', resourceVersion: '7' } }) as Existing<Service>;
    expect(difference(built, trimService(live(built)))).toBeUndefined();
    expect(difference(built, trimService(live(edited)))).toBeDefined();
    expect(trimService(trimService(live(built)))).toEqual(trimService(live(built)));
  });

  it('of the Secret of a key says for which validator it was made', () => {
    const { metadata } = buildKeySecret(node, 'stake');
    const earlier = { metadata: { ...node.metadata, uid: 'earlier' }, spec: node.spec } as ValidatorNode;
    const slim = trimSecret({ metadata: { ...metadata, uid: 'u1', resourceVersion: '7' } } as Existing<Secret>);
    expect([isOwnKey(node, 'stake', slim), isOwnKey(earlier, 'stake', slim)]).toEqual([true, false]);
    expect(isOwnKey(node, 'stake', undefined)).toBe(false);
  });

  it('of a PersistentVolumeClaim has its size and its validator', () => {
    const claim = existing<PersistentVolumeClaim>('PersistentVolumeClaim', {
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      status: { phase: 'Bound', capacity: { storage: '1Gi' } },
    });
    const slim = trimVolume(claim);
    expect(slim.spec?.resources?.requests).toEqual({ storage: '1Gi' });
    expect(slim.status?.phase).toBe('Bound');
    expect(isLabelled(slim, node)).toBe(true);
    expect(trimVolume(slim)).toEqual(slim);
  });

  it.each(['True', 'Unknown'])('of a Node has its labels and whether it responds (Ready %s)', (status) => {
    const machine = existing<Node>('Node', { status: { conditions: [{ type: 'Ready', status }], images: [{}] } });
    const slim = trimKubeNode(machine);
    expect(isNodeUnreachable(slim)).toBe(isNodeUnreachable(machine));
    expect(slim.metadata.labels).toEqual(machine.metadata.labels);
    expect(slim.spec?.unschedulable).toBeUndefined();
    expect(trimKubeNode(slim)).toEqual(slim);
  });

  it('of a Node says whether it is cordoned', () => {
    const machine = existing<Node>('Node', { spec: { unschedulable: true, podCIDR: '10.0.0.0/24' } });
    expect(trimKubeNode(machine).spec).toEqual({ unschedulable: true });
  });

  it('of a PodDisruptionBudget has every field that the operator sets', () => {
    const built = buildDisruptionBudget({ metadata: { name: 'flock', namespace: NAMESPACE, uid: 'u' } } as never, 3);
    const { metadata, ...rest } = built;
    const live = existing<PodDisruptionBudget>('PodDisruptionBudget', {
      ...rest,
      metadata: { ...metadata, uid: 'u2', resourceVersion: '7', managedFields: [{}] },
      status: { currentHealthy: 2, disruptionsAllowed: 1 },
    });
    expect(difference(built, trimBudget(live))).toBeUndefined();
    expect(trimBudget(live)).not.toHaveProperty('status');
    expect(trimBudget(trimBudget(live))).toEqual(trimBudget(live));
  });
});
