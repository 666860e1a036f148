import { expect, it } from 'vitest';
import type { KubeObject, Pod } from '../../../../src/lib/kube/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { LOADING_MS } from '../../../../src/operator/disruption/serving-guard.ts';
import { fleetStatus } from '../../../../src/operator/fleet/status.ts';
import { Cluster, fleetOf, NAMESPACE, receivedReport } from '../cluster.ts';
import { nodes, settle } from '../fleet/passes.ts';

/** A fleet in which these validators serve a Model. A new pod serves it only after `load`. */
function serving(replicas: number, ...servers: readonly string[]) {
  const cluster = new Cluster();
  const model = { metadata: { name: 'chat', namespace: NAMESPACE }, spec: { data: { source: { builtin: 'digits' } } } };
  cluster.put({ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', ...model } as KubeObject);
  const models = [{ uid: cluster.get('Model', 'chat')?.metadata.uid, serves: 'training' } as ModelReport];
  const podOf = (name: string) => cluster.get<Pod>('Pod', name);
  const loaded = new Set<string | undefined>();
  cluster.received = (name) => {
    const plain = receivedReport(name, cluster.now);
    return loaded.has(podOf(name)?.metadata.uid) ? { ...plain, report: { ...plain.report, models } } : plain;
  };
  const change = (image: string, count = replicas): void => {
    cluster.put(
      fleetOf('flock', { replicas: count, updateStrategy: { maxUnavailable: 2 }, template: { spec: { image } } }),
    );
    settle(cluster);
  };
  const load = (...names: readonly string[]): void => {
    for (const name of names) loaded.add(podOf(name)?.metadata.uid);
    cluster.now += 5_000;
    settle(cluster);
  };
  change('old');
  load(...servers);
  const outdated = () => nodes(cluster).filter((name) => podOf(name)?.spec?.containers[0]?.image === 'old');
  const said = () =>
    fleetStatus(cluster.fleetWorld('flock')).conditions?.find(({ type }) => type === 'Converged')?.message;
  return { cluster, change, load, outdated, said };
}

it('keeps the last pod that serves a Model until another one does, also if two could stop at once', () => {
  const { change, load, outdated, said } = serving(7, 'flock-5', 'flock-6');
  change('new');
  expect(outdated()).toEqual(['flock-5']);
  expect(said()).toContain('only flock-5 serves Model chat; others have until 2026-11-21T12:15:05Z');
  load('flock-0');
  expect(outdated()).toEqual([]);
});

it('does not count the report of an earlier pod', () => {
  const { cluster, change, outdated } = serving(2, 'flock-0', 'flock-1');
  const [stale, { received }] = [cluster.received('flock-1'), cluster];
  cluster.received = (name) => (name === 'flock-1' ? stale : received(name));
  change('new');
  expect(outdated()).toEqual(['flock-0']);
});

it('goes on after the deadline', () => {
  const { cluster, change, outdated } = serving(2, 'flock-0');
  change('new');
  cluster.now += LOADING_MS;
  settle(cluster);
  expect(outdated()).toEqual([]);
});

it('waits beyond the deadline while the vLLM of the others fails', () => {
  const { cluster, change, outdated } = serving(2, 'flock-0');
  change('new');
  const { received } = cluster;
  const models = [
    {
      uid: cluster.get('Model', 'chat')?.metadata.uid,
      problem: { reason: 'EngineUnavailable', message: '' },
    } as ModelReport,
  ];
  cluster.received = (name) => {
    const last = received(name)!;
    return name === 'flock-1' ? { ...last, report: { ...last.report, models } } : last;
  };
  cluster.now += LOADING_MS;
  settle(cluster);
  expect(outdated()).toEqual(['flock-0']);
});

it('does not wait if there is no other validator', () => {
  const { change, outdated } = serving(1, 'flock-0');
  change('new');
  expect(outdated()).toEqual([]);
});

it('scales down only when a validator that stays serves', () => {
  const { cluster, change, load, said } = serving(3, 'flock-1', 'flock-2');
  change('old', 1);
  expect(nodes(cluster)).toHaveLength(3);
  expect(said()).toContain('serves Model chat');
  load('flock-0');
  expect(nodes(cluster)).toEqual(['flock-0']);
});
