import { describe, expect, it } from 'vitest';
import { findCondition, type ValidatorNode } from '../../../../src/api/index.ts';
import type { Existing, Pod } from '../../../../src/lib/kube/index.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { PodFailures } from '../../../../src/operator/node/pod-failures.ts';
import { Cluster, nodeOf } from '../cluster.ts';

const message = 'Pod was rejected: Allocate failed due to no healthy devices present, which is unexpected';

/** A validator whose kubelet rejects each pod at once. */
class Rejecting extends Cluster {
  /** How far the wall clock was set. ms */
  set = 0;
  readonly failures = new PodFailures(() => this.now - this.set);

  override nodeWorld(name: string) {
    const world = super.nodeWorld(name);
    if (world === undefined) return undefined;
    return { ...world, failed: this.failures.of(world.node.metadata.uid, world.pod, this.now) };
  }

  pass(): readonly string[] {
    const actions = planNode(this.nodeWorld('solo')!);
    for (const action of actions) this.perform(action, () => this.writeNodeStatus('solo'));
    const pod = this.get<Pod>('Pod', 'solo');
    if (pod?.status === undefined && pod !== undefined) {
      // Without a node, so that it is gone as soon as it is deleted.
      this.store('Pod solo', { ...pod, status: { phase: 'Failed', message } });
    }
    this.writeNodeStatus('solo');
    return actions.map((action) => action.do);
  }

  /** How long it takes until the present pod is deleted. s */
  pause(): number {
    const from = this.now;
    while (!this.pass().includes('delete')) this.now += 1_000;
    return (this.now - from) / 1_000;
  }
}

describe('a pod that fails at once', () => {
  it('is replaced at once the first time, then after growing pauses', () => {
    const cluster = new Rejecting();
    cluster.put(nodeOf('solo'));
    while (cluster.get('Pod', 'solo') === undefined) cluster.pass();
    expect(Array.from({ length: 8 }, () => cluster.pause())).toEqual([0, 10, 20, 40, 80, 160, 300, 300]);
  });

  it('is replaced after the same pause if the clock is set back', () => {
    const cluster = new Rejecting();
    cluster.put(nodeOf('solo'));
    while (cluster.get('Pod', 'solo') === undefined) cluster.pass();
    cluster.pause();
    while (!cluster.get<Pod>('Pod', 'solo')?.status) cluster.pass();
    cluster.pass();
    cluster.set = -3_600_000;
    cluster.now += cluster.set;
    expect(cluster.pause()).toBe(10);
  });

  it('is named in the condition, with the time of the next one', () => {
    const cluster = new Rejecting();
    cluster.put(nodeOf('solo'));
    while (cluster.get('Pod', 'solo') === undefined) cluster.pass();
    cluster.pause();
    cluster.pass();
    cluster.pass();
    const ready = findCondition(cluster.get<ValidatorNode>('ValidatorNode', 'solo')!, 'Ready');
    expect(ready).toMatchObject({ status: 'False', reason: 'PodFailed' });
    expect(ready?.message).toMatch(/^2 pods in a row have failed.*no healthy devices.*created at 12:00:10 UTC/);
    cluster.put(nodeOf('solo', { image: 'other' }));
    expect(cluster.pause()).toBe(0);
  });

  it('does not count with one that failed before a pod worked', () => {
    const failures = new PodFailures(() => 0);
    const pod = (uid: string, at: number) =>
      ({
        metadata: { uid, creationTimestamp: new Date(at).toISOString() },
        status: { phase: 'Failed' },
      }) as Existing<Pod>;
    const failed = (uid: string, created: number, now: number) => failures.of('node', pod(uid, created), now)?.failures;
    expect([failed('a', 0, 1_000), failed('b', 1_000, 2_000), failed('b', 1_000, 3_000)]).toEqual([1, 2, 2]);
    expect(failed('c', 2_000, 700_000)).toBe(1);
  });
});
