import { expect, it } from 'vitest';
import type { Existing, Node, Pod } from '../../../../src/lib/kube/index.ts';
import { podCondition } from '../../../../src/operator/node/pod-state.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';

const pod = (status: object): Pod =>
  ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'solo', uid: 'u1' },
    spec: { nodeName: 'm', containers: [] },
    status,
  }) as Pod;
const waiting = (reason: string, more: object = {}): Pod =>
  pod({
    containerStatuses: [
      { name: 'validator', image: 'x:typo', restartCount: 4, state: { waiting: { reason } }, ...more },
    ],
  });
const unscheduled = (message: string): Pod =>
  pod({ conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] });

it.each([
  ['ImagePullFailed', waiting('ErrImagePull')],
  ['ImagePullFailed', waiting('ImagePullBackOff')],
  ['ImagePullFailed', waiting('InvalidImageName')],
  ['CrashLooping', waiting('CrashLoopBackOff')],
  ['OutOfMemory', waiting('CrashLoopBackOff', { lastState: { terminated: { reason: 'OOMKilled', exitCode: 137 } } })],
  ['NoGpuFree', unscheduled('0/3 nodes are available: 3 Insufficient nvidia.com/gpu.')],
  [
    'NoGpuFree',
    unscheduled('0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 Insufficient nvidia.com/mig-1g.5gb.'),
  ],
  [
    'NoGpuFree',
    unscheduled(
      '0/1 nodes are available: 1 cannot allocate all claims. still not schedulable, preemption: 0/1 nodes are available.',
    ),
  ],
  ['NoGpuFree', unscheduled('request gpu: device class gpu.nvidia.com does not exist')],
  [
    'Unschedulable',
    unscheduled(
      '0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: 0/1 nodes are available.',
    ),
  ],
  ['VolumePending', unscheduled('0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.')],
  ['Unschedulable', unscheduled('0/3 nodes are available: 3 Insufficient cpu.')],
  ['PodNotReady', pod({ phase: 'Running' })],
  ['Pending', pod({ phase: 'Pending' })],
])('a pod that is not ready says %s', (reason, from) => {
  const judged = podCondition(from, undefined);
  expect(judged.reason).toBe(reason);
  expect(judged.status).not.toBe('True');
  expect(judged.message).not.toBe('');
});

it('names the image that cannot be pulled, and the fix', () => {
  expect(podCondition(waiting('ErrImagePull'), undefined).message).toMatch(/x:typo.*Correct spec\.image/);
});

it('says how often a container has crashed', () => {
  expect(podCondition(waiting('CrashLoopBackOff'), undefined).message).toContain('has crashed 4 times,');
  expect(podCondition(waiting('CrashLoopBackOff', { restartCount: 1 }), undefined).message).toContain(
    'has crashed once,',
  );
});

it('names the pull secrets that the namespace must have', () => {
  const stuck = waiting('ErrImagePull');
  const spec = { ...stuck.spec, imagePullSecrets: [{ name: 'registry' }] } as Pod['spec'];
  const { message } = podCondition({ ...stuck, metadata: { name: 'solo', namespace: 'garden' }, spec }, undefined);
  expect(message).toContain('check that namespace garden has the pull secret registry.');
});

it('names the resource claims that a pod waits for, since the scheduler says nothing about them', () => {
  const waits = pod({ phase: 'Pending' });
  const claimed = { ...waits, spec: { containers: [], resourceClaims: [{ name: 'gpu' }] } } as Pod;
  expect(podCondition(claimed, undefined)).toMatchObject({ status: 'Unknown', reason: 'Pending' });
  expect(podCondition(claimed, undefined).message).toMatch(/ResourceClaims \(gpu\).*create/);
});

it('a pod on a node that does not respond is lost, whatever its last status', () => {
  const machine = { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } } as unknown as Node;
  const judged = podCondition(pod({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }), machine);
  expect(judged).toMatchObject({ status: 'False', reason: 'NodeLost' });
  expect(judged.message).toContain('murmuration.dev/pod-is-gone=u1');
});

it('a pod behind a scheduling gate names the gate, also as the cache has it', () => {
  const blocked = unscheduled('Scheduling is blocked due to non-empty scheduling gates');
  const spec = { containers: [], schedulingGates: [{ name: 'kueue.x-k8s.io/admission' }] };
  expect(podCondition(trimPod({ ...blocked, spec } as Existing<Pod>), undefined)).toMatchObject({
    reason: 'SchedulingGated',
    message: expect.stringContaining('gate kueue.x-k8s.io/admission'),
  });
});

it('a pod whose gate has just been removed is starting, and needs no other node', () => {
  const status = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' }] };
  expect(podCondition(trimPod({ ...unscheduled(''), status } as Existing<Pod>), undefined).reason).toBe('Pending');
});

it.each([
  ["1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity", 'kubectl uncordon m'],
  ['1 node(s) were unschedulable, 2 node(s) had volume node affinity conflict', 'Uncordon that node'],
  ['1 Insufficient memory, 2 node(s) had no available volume zone', 'make room on it'],
  ['3 node(s) were unschedulable', 'Every node is cordoned'],
  ['1 node(s) were unschedulable, 2 Insufficient nvidia.com/gpu', 'kubectl uncordon m. Otherwise: Add one'],
])('does not advise a new node after "%s"', (reasons, advice) => {
  const { message } = podCondition(unscheduled(`0/3 nodes are available: ${reasons}.`), undefined, 'm');
  expect(message).toContain(advice);
  expect(message).not.toContain('Add a node');
});
