import { describe, expect, it } from 'vitest';
import type { Network, ValidatorFleet, ValidatorNode } from '../../../../src/api/index.ts';
import { returnTo } from '../../../../src/cli/upgrade/earlier-spec.ts';
import type { KubeObject, Pod } from '../../../../src/lib/kube/index.ts';
import { releaseRefusals } from '../../../../src/operator/fleet/upgrade/recommended-release.ts';
import { Cluster, fleetOf, NAMESPACE, receivedReport, SETTING } from '../cluster.ts';
import { fleetPass, nodePass, nodes, settle, up } from './passes.ts';

const MINUTE = 60_000;
const OLD = 'murmuration:old';
const NEW = 'murmuration:new';
const DEFAULT = SETTING.image;

/** @param image DEFAULT names none */
const spec = (image: string, updateStrategy: object = {}, replicas = 4): object => ({
  replicas,
  updateStrategy: { canary: { count: 1, minutes: 10 }, ...updateStrategy },
  template: { spec: image === DEFAULT ? {} : { image } },
});

/** A fleet that has run the old image for a while, with a model that all validators know well. */
function settled(image: string = OLD, updateStrategy: object = {}, replicas = 4): Cluster {
  const cluster = new Cluster();
  cluster.put({
    ...{ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', metadata: { name: 'digits', namespace: NAMESPACE } },
    spec: { data: { source: { builtin: 'digits' }, classes: 10 } },
    status: { accuracy: '0.967', divergence: '0.03' },
  } as KubeObject);
  cluster.put(fleetOf('flock', spec(image, updateStrategy, replicas)));
  settle(cluster);
  return cluster;
}

/** Time passes, and everybody does what is due. @param crashes images that do not start */
function pass(cluster: Cluster, minutes: number, crashes: readonly string[] = []): void {
  for (let round = 0; round < minutes * 2; round++) {
    cluster.now += MINUTE / 2;
    for (let before = -1; before !== cluster.revision; ) {
      before = cluster.revision;
      fleetPass(cluster);
      nodePass(cluster);
      for (const name of nodes(cluster)) {
        cluster.kubelet(name, crashes.includes(imageOf(cluster, name)) ? 'crashes' : 'runs');
      }
      nodePass(cluster);
    }
  }
}

const imageOf = (cluster: Cluster, name: string): string =>
  cluster.get<Pod>('Pod', name)?.spec?.containers[0]?.image ?? '';
const images = (cluster: Cluster): readonly string[] => nodes(cluster).map((name) => imageOf(cluster, name));
const fleet = (cluster: Cluster): ValidatorFleet => cluster.get<ValidatorFleet>('ValidatorFleet', 'flock')!;
const phase = (cluster: Cluster): string | undefined => fleet(cluster).status?.upgrade?.phase;

/** All validators report this accuracy of the model. */
function measure(cluster: Cluster, accuracy: (node: string) => number): void {
  const uid = cluster.list('Model')[0]!.metadata.uid;
  cluster.received = (node) => {
    const { report, ...rest } = receivedReport(node, cluster.now);
    const models = [{ uid, age: 100, loss: 0.1, accuracy: accuracy(node), divergence: 0.03 }];
    return { ...rest, report: { ...report, models } };
  };
}

/** As `murmur upgrade resume`. */
function resume(cluster: Cluster): void {
  const { metadata, ...rest } = fleet(cluster);
  const annotations = { 'murmuration.dev/resume-upgrade': rest.status?.upgrade?.since ?? '' };
  cluster.put({ ...rest, metadata: { ...metadata, annotations } });
}

describe('an upgrade of a fleet', () => {
  it('updates the canaries first, and the others after they have run for long enough', () => {
    const cluster = settled();
    cluster.put(fleetOf('flock', spec(NEW)));
    pass(cluster, 9);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, NEW]);
    expect(fleet(cluster).status).toMatchObject({ updatedReplicas: 1, upgrade: { phase: 'Canary', from: 1, to: 2 } });
    pass(cluster, 3);
    expect(images(cluster)).toEqual([NEW, NEW, NEW, NEW]);
    expect(phase(cluster)).toBe('Watching');
    pass(cluster, 11);
    expect(phase(cluster)).toBe('Done');
  });

  it('has no canaries if the fleet asks for none', () => {
    const cluster = settled(OLD, { canary: undefined });
    cluster.put(fleetOf('flock', spec(NEW, { canary: undefined })));
    pass(cluster, 1);
    expect(images(cluster)).toEqual([NEW, NEW, NEW, NEW]);
  });

  it('applies changes that replace no pod to all validators at once', () => {
    const cluster = settled();
    cluster.put(fleetOf('flock', { ...spec(OLD), template: { spec: { image: OLD, stake: { amount: 7 } } } }));
    fleetPass(cluster);
    const stakes = cluster.list<ValidatorNode>('ValidatorNode').map((node) => node.spec.stake.amount);
    expect(stakes).toEqual([7, 7, 7, 7]);
    expect(phase(cluster)).toBeUndefined();
  });

  it('treats a new default image like a new template', () => {
    const cluster = settled(DEFAULT);
    cluster.setting = { ...SETTING, image: NEW };
    pass(cluster, 5);
    expect(images(cluster)).toEqual([DEFAULT, DEFAULT, DEFAULT, NEW]);
    // A pod that is lost meanwhile comes back as it was.
    cluster.delete('Pod', 'flock-0');
    pass(cluster, 1);
    expect(images(cluster)).toEqual([DEFAULT, DEFAULT, DEFAULT, NEW]);
    pass(cluster, 5);
    expect(images(cluster)).toEqual([NEW, NEW, NEW, NEW]);
    expect(cluster.list<ValidatorNode>('ValidatorNode').map((node) => node.spec.image)).toEqual(
      Array(4).fill(undefined),
    );
  });

  it('stops when the accuracy falls, says how to go on, and goes on when told to', () => {
    const cluster = settled();
    measure(cluster, (node) => (node === 'flock-3' ? 0.4 : 0.97));
    cluster.put(fleetOf('flock', spec(NEW)));
    pass(cluster, 30);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, NEW]);
    const { status } = fleet(cluster);
    expect(status?.ready).toBe('no: UpgradePaused');
    expect(status?.upgrade).toMatchObject({ phase: 'Paused', regression: { reason: 'AccuracyFell' } });
    expect(status?.conditions?.[0]?.message).toBe(
      'The update to revision 2 made validators worse and was stopped. The accuracy of model digits is 0.4 on flock-3. ' +
        'Before the update it was at least 0.967. Correct spec.template, or return to the earlier revision: ' +
        'murmur upgrade undo flock. To go on anyway: murmur upgrade resume flock.',
    );
    measure(cluster, () => 0.97);
    pass(cluster, 5);
    expect(phase(cluster)).toBe('Paused');
    resume(cluster);
    pass(cluster, 1);
    expect(images(cluster)).toEqual([NEW, NEW, NEW, NEW]);
  });

  it('returns by itself to what validators ran before, and leaves the spec alone', () => {
    const cluster = settled(OLD, { onRegression: 'Rollback' });
    const wanted = fleetOf('flock', spec(NEW, { onRegression: 'Rollback' }));
    cluster.put(wanted);
    pass(cluster, 3, [NEW]);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, OLD]);
    expect(up(cluster)).toBe(4);
    expect(fleet(cluster).status).toMatchObject({ ready: 'no: UpgradeRolledBack', upgrade: { from: 1, to: 2 } });
    // A GitOps tool applies the same spec again.
    cluster.put(wanted);
    pass(cluster, 20, [NEW]);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, OLD]);
    cluster.put(fleetOf('flock', spec('murmuration:fixed', { onRegression: 'Rollback' })));
    pass(cluster, 1, [NEW]);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, 'murmuration:fixed']);
    pass(cluster, 11, [NEW]);
    expect(fleet(cluster).status).toMatchObject({ ready: 'yes', updatedReplicas: 4 });
  });

  it('goes on by itself when pods work again that had crashed', () => {
    const cluster = settled();
    cluster.put(fleetOf('flock', spec(NEW)));
    pass(cluster, 20, [NEW]);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, NEW]);
    expect(phase(cluster)).toBe('Paused');
    pass(cluster, 5);
    expect(phase(cluster)).toBe('Canary');
    pass(cluster, 8);
    expect(images(cluster)).toEqual([NEW, NEW, NEW, NEW]);
  });

  it('returns to the earlier revision without canaries when the spec does', () => {
    const cluster = settled();
    cluster.put(fleetOf('flock', spec(NEW)));
    pass(cluster, 2, [NEW]);
    cluster.put(fleetOf('flock', spec(OLD)));
    pass(cluster, 1);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, OLD]);
    expect(fleet(cluster).status?.revisions?.map(({ number, image }) => [number, image])).toEqual([
      [2, NEW],
      [3, OLD],
    ]);
  });

  it('changes nothing while updates are paused', () => {
    const cluster = settled();
    cluster.put(fleetOf('flock', spec(NEW, { paused: true })));
    pass(cluster, 20);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, OLD]);
    expect(fleet(cluster).status?.ready).toBe('yes');
    cluster.put(fleetOf('flock', spec(NEW)));
    pass(cluster, 1);
    expect(images(cluster)).toEqual([OLD, OLD, OLD, NEW]);
  });

  it('knows what validators ran that an earlier release of the operator has updated last', () => {
    const cluster = settled(DEFAULT);
    for (const { metadata, ...rest } of cluster.list<ValidatorNode>('ValidatorNode')) {
      const { 'murmuration.dev/revision': _, ...annotations } = metadata.annotations ?? {};
      cluster.put({ ...rest, metadata: { ...metadata, annotations } } as KubeObject);
    }
    const { status, ...before } = fleet(cluster);
    const { revisions: _, defaultImage: __, ...recorded } = status!;
    cluster.put({ ...before, status: recorded } as KubeObject);
    cluster.setting = { ...SETTING, image: NEW };
    pass(cluster, 2);
    expect(images(cluster)).toEqual([DEFAULT, DEFAULT, DEFAULT, NEW]);
    expect(fleet(cluster).status?.revisions?.map(({ image }) => image)).toEqual([DEFAULT, NEW]);
  });
});

describe('a fleet that follows the recommended release', () => {
  const strategy = { followRecommendedRelease: true, onRegression: 'Rollback' };
  const recommend = (cluster: Cluster, version: string, digit: string): string => {
    const digest = `sha256:${digit.repeat(64)}`;
    cluster.network = { spec: { chain: {} }, status: { chain: { release: { version, digest } } } } as Network;
    return `murmuration:${version}@${digest}`;
  };

  it('upgrades to it with a canary, and keeps it while the chain is not known', () => {
    const cluster = settled(DEFAULT, strategy);
    const image = recommend(cluster, '0.4.0', 'a');
    pass(cluster, 2);
    expect(images(cluster)).toEqual([DEFAULT, DEFAULT, DEFAULT, image]);
    pass(cluster, 10);
    cluster.network = undefined;
    pass(cluster, 1);
    expect(images(cluster)).toEqual([image, image, image, image]);
  });

  it('rolls a broken one back, and tries the next', () => {
    const cluster = settled(DEFAULT, strategy);
    pass(cluster, 3, [recommend(cluster, '0.4.0', 'a')]);
    expect([phase(cluster), ...images(cluster)]).toEqual(['RolledBack', DEFAULT, DEFAULT, DEFAULT, DEFAULT]);
    const next = recommend(cluster, '0.4.1', 'b');
    pass(cluster, 1);
    expect(images(cluster)).toContain(next);
  });

  it('lets governance choose no other repository', () => {
    const cluster = settled(DEFAULT, strategy);
    recommend(cluster, '1/../other', 'a');
    pass(cluster, 1);
    expect(images(cluster)).toContain(`murmuration@sha256:${'a'.repeat(64)}`);
  });

  it('stops following it with `murmur upgrade undo`', () => {
    const cluster = settled(DEFAULT, strategy);
    recommend(cluster, '0.4.0', 'a');
    pass(cluster, 1);
    const { patch } = returnTo(fleet(cluster), fleet(cluster).status!.revisions![0]!);
    expect(patch).toEqual({ spec: { updateStrategy: { followRecommendedRelease: null } } });
  });

  it('is refused in a network without a chain', () => {
    const [refusal] = releaseRefusals(fleet(settled(DEFAULT, strategy)), undefined);
    expect(refusal?.message).toContain('needs a chain, but network default has none');
  });

  it('does not include fleets without the field', () => {
    const cluster = settled(DEFAULT);
    recommend(cluster, '0.4.0', 'a');
    pass(cluster, 1);
    expect(new Set(images(cluster))).toEqual(new Set([DEFAULT]));
  });
});
