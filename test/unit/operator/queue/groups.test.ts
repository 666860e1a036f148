/** The groups that planners form. test/apiserver/kueue checks them with the real Kueue. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findCondition, type ValidatorFleet, type ValidatorNode } from '../../../../src/api/index.ts';
import type { Existing, Pod } from '../../../../src/lib/kube/index.ts';
import { vacanciesOf } from '../../../../src/operator/queue/groups.ts';
import { awaitsAdmission, inPlace, placeOf, sizeOf } from '../../../../src/operator/queue/queued-pod.ts';
import { Cluster, fleetOf } from '../cluster.ts';
import { created, exited, RUNTIME, started, trainer, verbs, worldOf } from '../code/objects.ts';
import { fleetPass, nodePass, nodes, settle, up } from '../fleet/passes.ts';

const ungated = (pod: Existing<Pod>): Existing<Pod> => ({ ...pod, spec: { ...pod.spec!, schedulingGates: [] } });
const groupsOf = <T extends Pod>(pods: readonly T[]): readonly T[][] => [
  ...Map.groupBy(pods, (pod) => placeOf(pod)?.group).values(),
];

/** Such as `2 of 3`, for each group. */
const filling = (pods: readonly Pod[]): readonly string[] =>
  groupsOf(pods)
    .map((group) => `${group.length} of ${sizeOf(placeOf(group[0])!)}`)
    .sort();

class Scene extends Cluster {
  get pods(): readonly Existing<Pod>[] {
    return this.list<Pod>('Pod');
  }

  change(replicas: number, template: object = {}, more: object = {}): this {
    this.put(fleetOf('flock', { replicas, template: { spec: { queue: 'gpus', ...template } }, ...more }));
    return this;
  }

  /** Does what Kueue does if there is quota: it admits complete groups, and further pods of those that run. */
  admit(): void {
    for (const group of groupsOf(this.pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined))) {
      const size = sizeOf(placeOf(group[0])!);
      expect(group.length).toBeLessThanOrEqual(size);
      if (group.length < size && group.every(awaitsAdmission)) continue;
      for (const pod of group) this.store(`Pod ${pod.metadata.name}`, ungated(pod));
    }
  }

  run(): this {
    for (settle(this); this.pods.some(awaitsAdmission); settle(this)) {
      const before = this.pods.filter(awaitsAdmission).length;
      this.admit();
      expect(this.pods.filter(awaitsAdmission).length).toBeLessThan(before);
    }
    return this;
  }
}

describe('the validators of a fleet with a queue', () => {
  it.each([
    ['created', () => new Scene()],
    ['resumed', () => new Scene().change(3).run().change(3, {}, { suspend: true }).run()],
  ])('get no pod while only the first is %s', (_, before) => {
    const scene = before().change(3);
    fleetPass(scene, (index) => index === 0);
    while (nodePass(scene) > 0);
    expect(scene.pods).toEqual([]);
    expect(filling(scene.run().pods)).toEqual(['3 of 3']);
  });

  it('wait in a cluster without Kueue, and say so', () => {
    const scene = new Scene().change(2);
    settle(scene);
    expect(findCondition(scene.get<ValidatorFleet>('ValidatorFleet', 'flock')!, 'Ready')).toMatchObject({
      reason: 'SchedulingGated',
      message: expect.stringMatching(/queue gpus has quota for all 2 pods.*Kueue does not manage/),
    });
  });

  it('start without one that is paused', () => {
    const scene = new Scene().change(3);
    fleetPass(scene);
    const node = scene.get<ValidatorNode>('ValidatorNode', 'flock-1')!;
    scene.put({ ...node, spec: { ...node.spec, paused: true } } as ValidatorNode);
    expect(filling(scene.run().pods)).toEqual(['2 of 2']);
  });

  it('form a complete group without one that is paused while its pod waits', () => {
    const scene = new Scene().change(2);
    settle(scene);
    const node = scene.get<ValidatorNode>('ValidatorNode', 'flock-1')!;
    scene.put({ ...node, spec: { ...node.spec, paused: true } } as ValidatorNode);
    settle(scene.change(3));
    expect(filling(scene.pods)).toEqual(['1 of 2', '2 of 2']);
  });

  it.each([
    ['image', { image: 'murmuration:next' }, ['2 of 2']],
    ['number of GPUs', { resources: { gpu: { count: 2 } } }, ['1 of 1', '1 of 1']],
    ['queue', { queue: 'spot' }, ['1 of 1', '1 of 1']],
  ])('keep their places only if they need the same quota with another %s', (_, template, groups) => {
    expect(filling(new Scene().change(2).run().change(2, template).run().pods)).toEqual(groups);
  });

  it.each([
    ['one', 'image', { image: 'murmuration:next' }, 2],
    ['all', 'number of GPUs', { resources: { gpu: { count: 2 } } }, 1],
  ])('are resumed as one group, in which %s may try another %s', (_, __, template, revisions) => {
    const scene = new Scene().change(3).run().change(3, {}, { suspend: true }).run();
    settle(scene.change(3, template));
    const specs = scene
      .list<ValidatorNode>('ValidatorNode')
      .map(({ spec }) => JSON.stringify([spec.image, spec.resources]));
    expect(new Set(specs).size).toBe(revisions);
    expect(filling(scene.run().pods)).toEqual(['3 of 3']);
  });

  it('all run in the end, and never overfill a group, in whatever order things happen', () => {
    const step = fc.record({
      replicas: fc.integer({ min: 0, max: 3 }),
      count: fc.integer({ min: 1, max: 2 }),
      admissions: fc.array(fc.boolean(), { maxLength: 9 }),
    });
    const property = fc.property(fc.array(step, { minLength: 2, maxLength: 4 }), (steps) => {
      const scene = new Scene();
      for (const { replicas, count, admissions } of steps) {
        scene.change(replicas, { resources: { gpu: { count } } });
        for (const hasQuota of admissions) {
          fleetPass(scene);
          nodePass(scene);
          if (hasQuota) scene.admit();
          for (const name of nodes(scene)) scene.kubelet(name);
        }
      }
      expect(up(scene.run())).toBe(steps.at(-1)?.replicas);
    });
    fc.assert(property, { numRuns: 12 });
  });
});

describe('the training pods of a runtime with a queue', () => {
  const spec = { runtimes: [{ ...RUNTIME, queue: 'gpus' }] };
  const two = worldOf({ trainers: [trainer('a', spec), trainer('b', spec)] });
  const admitted = started(two).pods.map(ungated);

  it('leave a place for a validator that is not ready yet', () => {
    const trainers = [trainer('a', spec), trainer('b', spec, {}, 'Pending')];
    expect(filling(created({ ...two, trainers }))).toEqual(['1 of 2']);
  });

  it.each([1, 2])('form a smaller group when a validator is paused while %i pods wait', (count) => {
    const waiting = started(two, { phase: 'Pending' });
    const trainers = [trainer('a', spec), trainer('b', { ...spec, paused: true })];
    const world = { ...two, trainers, pods: waiting.pods.slice(0, count) };
    expect([verbs(waiting), verbs(world), filling(created(world))]).toEqual([[], ['delete', 'create'], ['1 of 1']]);
  });

  it('ignore an annotation that claims a huge group', () => {
    const place = { ...placeOf(admitted[0])!, counts: { any: 2 ** 31 } };
    expect(vacanciesOf([ungated(inPlace(admitted[0]!, place) as Existing<Pod>)])).toEqual([]);
  });

  it('take the place of a failed pod', () => {
    const pods = admitted.with(0, { ...admitted[0]!, status: exited(1) });
    expect(created({ ...two, pods, now: two.now + 60_000 }).map(placeOf)).toEqual([placeOf(admitted[0])]);
  });

  it('wait until a deleted pod is gone', () => {
    const metadata = { ...admitted[0]!.metadata, deletionTimestamp: new Date(two.now).toISOString() };
    expect(verbs({ ...two, pods: admitted.with(0, { ...admitted[0]!, metadata }) })).toEqual([]);
  });
});
