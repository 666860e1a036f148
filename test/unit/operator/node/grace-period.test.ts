import { expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import type { Existing, Pod } from '../../../../src/lib/kube/index.ts';
import { membersOf } from '../../../../src/operator/network/members.ts';
import { TerminatedPods } from '../../../../src/operator/node/force-deleted-pod.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';
import { Cluster, fleetOf } from '../cluster.ts';
import { settle } from '../fleet/passes.ts';

const CHOSEN = { podTemplate: { spec: { terminationGracePeriodSeconds: 90 } } };

/** A cluster whose only ValidatorNode was just deleted. */
function deleting(spec: object = {}) {
  const cluster = new Cluster();
  cluster.put(fleetOf('flock', { replicas: 1, template: { spec } }));
  settle(cluster);
  cluster.delete('ValidatorNode', 'flock-0');
  return { cluster, pod: cluster.get<Pod>('Pod', 'flock-0') as Existing<Pod> };
}

it.each([
  [true, {}, 600],
  [true, CHOSEN, undefined],
  [false, {}, undefined],
])(
  'with long requests %s and the spec %j, deletes a pod with a grace period of %s',
  (hasLongRequests, spec, seconds) => {
    const actions = planNode(deleting(spec).cluster.nodeWorld('flock-0', { hasLongRequests })!);
    expect(actions.flatMap((action) => (action.do === 'delete' ? [action.graceSeconds] : []))).toEqual([seconds]);
  },
);

it('keeps a deleted validator in the charter during a long grace period, so that forwarded streams go on', () => {
  const { cluster, pod } = deleting();
  const node = cluster.get<ValidatorNode>('ValidatorNode', 'flock-0')!;
  const isMember = (nowSeconds: number, deletionGracePeriodSeconds: number): boolean => {
    const deletionTimestamp = new Date(1000 * deletionGracePeriodSeconds).toISOString();
    const stopping = trimPod({ ...pod, metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds } });
    const nodes = [{ node, pod: stopping, hasOwnKey: true }];
    return membersOf({ nodes, models: [], users: [], nowSeconds, operator: 'operator' }).length === 2;
  };
  expect([isMember(599, 600), isMember(600, 600), isMember(0, 20)]).toEqual([true, false, false]);
});

it('takes a force-deleted pod for stopped only after its own grace period', () => {
  const { pod } = deleting(CHOSEN);
  let now = 0;
  const ended = new TerminatedPods(() => now);
  ended.onChange({ type: 'deleted', object: trimPod(pod) });
  const isStoppedAt = (seconds: number): boolean => {
    now = 1000 * seconds;
    return ended.isStoppedByNow(pod.metadata.uid, true);
  };
  expect([0, 91, 92].map(isStoppedAt)).toEqual([false, false, true]);
});
