import { describe, expect, it } from 'vitest';
import type { Existing, Pod } from '../../../../src/lib/kube/index.ts';
import { earlierFailures } from '../../../../src/operator/code/ended-pod.ts';
import { obstacleOf } from '../../../../src/operator/code/obstacles.ts';
import { planPods } from '../../../../src/operator/code/plan.ts';
import type { CodeWorld } from '../../../../src/operator/code/world.ts';
import { strategicMerge } from '../../../../src/operator/node/children/strategic-merge.ts';
import { placeOf } from '../../../../src/operator/queue/queued-pod.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';
import { created, exited, started, trainer, verbs, withRuntime, worldOf } from './objects.ts';

const KILLED = exited(137, undefined, { reason: 'OOMKilled' });
const DEADLINE = { phase: 'Failed', message: 'Pod was active on the node longer than the specified deadline' };

const obstacle = (world: CodeWorld) => obstacleOf(world, world.trainers[0]!, undefined);
const ended = (name: string, exitCode: number): object => ({ name, state: { terminated: { exitCode } } });
const later = (world: CodeWorld): CodeWorld => ({ ...world, now: world.now + 10_000 });

const patched = (world: CodeWorld, patch: object): CodeWorld => ({
  ...world,
  pods: world.pods.map((pod) => trimPod(strategicMerge(pod, patch) as Existing<Pod>)),
});

/** The code has ended while a sidecar runs, and the operator has told the kubelet to stop the pod. */
function stopping(status: object, before = worldOf()): CodeWorld {
  const world = patched(started(before, { ...status, phase: 'Running' }), { spec: { schedulingGates: [] } });
  const actions = planPods(world);
  expect(actions).toMatchObject([{ do: 'patch', patch: { spec: { activeDeadlineSeconds: 1 } } }]);
  return patched(world, (actions[0] as { patch: object }).patch);
}

describe('code that has ended beside a sidecar', () => {
  it('has its pod stopped at once, and replaced after the usual wait', () => {
    const world = stopping(KILLED);
    expect(verbs(world)).toEqual([]);
    expect(created(later(world)).map(earlierFailures)).toEqual([1]);
  });

  it('is named as the cause, before and after its pod has stopped', () => {
    for (const world of [stopping(KILLED), patched(stopping(KILLED), { status: DEADLINE })])
      expect(obstacle(world)?.message).toMatch(/^Container code .* out of memory.* Raise resources.limits.memory/);
  });

  it('is not replaced if its validator has ended the run', () => {
    const world = stopping(exited(0), worldOf({ trainers: [{ ...trainer('a'), hasEnded: true }] }));
    const stopped = later(patched(world, { status: DEADLINE }));
    expect([verbs(stopped), obstacle(stopped)]).toEqual([[], undefined]);
  });

  it('gets its successor in a queue only when its place is free', () => {
    const world = later(stopping(KILLED, worldOf({ trainers: [withRuntime({ queue: 'gpus' })] })));
    expect(verbs(world)).toEqual([]);
    expect(created(patched(world, { status: DEADLINE })).map(placeOf)).toEqual([placeOf(world.pods[0])]);
  });
});

it('code that runs is left alone when a sidecar ends', () => {
  const status = {
    phase: 'Running',
    initContainerStatuses: [ended('prepare', 0)],
    containerStatuses: [ended('logs', 1)],
  };
  expect(verbs(later(started(worldOf(), status)))).toEqual([]);
});

it.each([
  [{ ...KILLED, initContainerStatuses: [ended('proxy', 143)] }, /^Container code .* out of memory/],
  [{ ...exited(0), initContainerStatuses: [ended('proxy', 143)] }, /^Container code .* exit code 0/],
  [{ phase: 'Failed', initContainerStatuses: [ended('proxy', 143), ended('prepare', 1)] }, /^Container prepare/],
  [{ ...exited(143), ...DEADLINE }, /longer than the specified deadline/],
])('the status names what has ended a pod, and not what was stopped afterwards (%#)', (status, cause) => {
  expect(obstacle(started(worldOf(), status))?.message).toMatch(cause);
});

describe('a pod that was evicted for its files', () => {
  it.each([
    'Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ',
    'Container code exceeded its local ephemeral storage limit "1Gi". ',
    'The node was low on resource: ephemeral-storage. ',
  ])('asks for room, and for a user if it happens again: %s', (message) => {
    const status = { ...exited(137), message };
    const once = started(worldOf(), status);
    const advice = expect.stringContaining(
      'ephemeral-storage in resources.requests and resources.limits of the runtime',
    );
    expect(obstacle(once)).toEqual({ reason: 'WaitingForCode', message: advice });
    expect(obstacle(started(later(once), status))).toEqual({ reason: 'CodeFailed', message: advice });
  });

  it('gets the room as advised', () => {
    const resources = { requests: { 'ephemeral-storage': '10Gi' }, limits: { 'ephemeral-storage': '10Gi' } };
    const [pod] = created(worldOf({ trainers: [withRuntime({ resources })] }));
    expect(pod?.spec?.containers[0]?.resources).toEqual(resources);
  });
});
