import { describe, expect, it } from 'vitest';
import { RestartBackoff } from '../../../../src/embedded/kubelet/pod/backoff.ts';
import { statusOf } from '../../../../src/embedded/kubelet/pod/status.ts';
import { type KubeNode, unschedulableReason } from '../../../../src/embedded/kubelet/pod-fits.ts';
import type { ContainerState, ContainerStatus, Pod, PodSpec } from '../../../../src/embedded/pod.ts';

const podOf = (spec: Partial<PodSpec>): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'default' },
  spec: { containers: [{ name: 'main' }], ...spec },
});

describe('the scheduling of a pod', () => {
  const machine: KubeNode = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'embedded', labels: { disk: 'ssd' } },
    status: { allocatable: { cpu: '2', memory: '4Gi' } },
  };
  const needs = (cpu: string): Partial<PodSpec> => ({
    containers: [{ name: 'main', resources: { requests: { cpu } } }],
  });
  const why = (spec: Partial<PodSpec>, more: Partial<KubeNode> = {}): string | undefined =>
    unschedulableReason(podOf(spec), {
      node: { ...machine, ...more },
      pods: [podOf(needs('1500m'))],
      claimPhase: (name) => ({ bound: 'Bound', waiting: 'Pending' })[name],
    })?.replace(/^0\/1 nodes are available: (.*?)\. preemption.*/, '$1');
  const claim = (claimName: string): Partial<PodSpec> => ({
    volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }],
  });

  it.each<[string, Partial<PodSpec>, string | undefined]>([
    ['fits', needs('500m'), undefined],
    ['wants more than is left', needs('501m'), '1 Insufficient cpu'],
    ['is for such machines', { nodeSelector: { disk: 'ssd' } }, undefined],
    ['is for other machines', { nodeSelector: { disk: 'hdd' } }, "1 node(s) didn't match Pod's node affinity/selector"],
    ['has its claim', claim('bound'), undefined],
    ['has a claim without a volume', claim('waiting'), 'pod has unbound immediate PersistentVolumeClaims'],
    ['has no claim', claim('none'), 'persistentvolumeclaim "none" not found'],
    ['wants a device', { resourceClaims: [{ name: 'gpu' }] }, 'resourceclaim "gpu" not found'],
  ])('for one that %s', (_, spec, expected) => {
    expect(why(spec)).toBe(expected);
  });

  it('avoids an unschedulable node, and taints that the pod does not tolerate', () => {
    expect(why({}, { spec: { unschedulable: true } })).toBe('1 node(s) were unschedulable');
    const taints = [{ key: 'gpu', value: 'yes', effect: 'NoSchedule' }];
    expect(why({}, { spec: { taints } })).toBe('1 node(s) had untolerated taint {gpu: yes}');
    expect(why({ tolerations: [{ key: 'gpu', operator: 'Exists' }] }, { spec: { taints } })).toBeUndefined();
  });
});

describe('the restart backoff', () => {
  it('is zero at first, then doubles up to five minutes, and is reset after a long run', () => {
    const backOff = new RestartBackoff();
    const seconds = Array.from({ length: 8 }, () => backOff.next(1000) / 1000);
    expect(seconds).toEqual([0, 10, 20, 40, 80, 160, 300, 300]);
    expect([backOff.next(600_000), backOff.next(0)]).toEqual([0, 10_000]);
  });
});

describe('the status of a pod', () => {
  const ended = (exitCode: number): ContainerState => ({
    terminated: { exitCode, reason: exitCode === 0 ? 'Completed' : 'Error', startedAt: '', finishedAt: '' },
  });
  const running: ContainerState = { running: { startedAt: '' } };
  const waiting: ContainerState = { waiting: { reason: 'ContainerCreating' } };
  const one = (
    name: string,
    state: ContainerState,
    ready = false,
    lastState: ContainerState = {},
  ): ContainerStatus => ({
    ...{ name, state, lastState, ready, started: ready, restartCount: 0, image: '', imageID: '' },
  });
  const pod = podOf({ initContainers: [{ name: 'side', restartPolicy: 'Always' }, { name: 'init' }] });
  const view = (side: ContainerStatus, init: ContainerStatus, main: ContainerStatus, isTerminal = false) =>
    statusOf(pod, { init: [side, init], main: [main], podIp: '127.64.0.2', hostIp: '127.64.0.1', isTerminal, now: 0 });
  const up = one('side', running, true);
  const done = one('init', ended(0));

  it.each<[string, ReturnType<typeof view>, string, boolean, boolean]>([
    [
      'starts its sidecar',
      view(one('side', running), one('init', waiting), one('main', waiting)),
      'Pending',
      false,
      false,
    ],
    ['starts', view(up, done, one('main', waiting)), 'Pending', true, false],
    ['runs', view(up, done, one('main', running)), 'Running', true, false],
    ['is ready', view(up, done, one('main', running, true)), 'Running', true, true],
    ['waits to run again', view(up, done, one('main', waiting, false, ended(1))), 'Running', true, false],
    ['succeeded', view(one('side', ended(0)), done, one('main', ended(0)), true), 'Succeeded', true, false],
    ['failed', view(one('side', ended(0)), done, one('main', ended(1)), true), 'Failed', true, false],
  ])('that %s', (_, { phase, conditions = [] }, expected, isInitialized, isReady) => {
    const is = (wanted: string): boolean => conditions.find(({ type }) => type === wanted)?.status === 'True';
    expect([phase, is('Initialized'), is('Ready')]).toEqual([expected, isInitialized, isReady]);
  });

  it('keeps the time of a condition that did not change, and conditions of other writers', () => {
    const before = view(up, done, one('main', running, true));
    const other = { type: 'example.com/open', status: 'True' } as const;
    const { conditions = [] } = statusOf(
      { ...pod, status: { ...before, conditions: [...(before.conditions ?? []), other] } },
      {
        init: [up, done],
        main: [one('main', running)],
        podIp: '127.64.0.2',
        hostIp: '',
        isTerminal: false,
        now: 60_000,
      },
    );
    const times = Object.fromEntries(conditions.map(({ type, lastTransitionTime }) => [type, lastTransitionTime]));
    expect(times).toMatchObject({ Initialized: '1970-01-01T00:00:00Z', Ready: '1970-01-01T00:01:00Z' });
    expect(conditions).toContainEqual(other);
  });
});
