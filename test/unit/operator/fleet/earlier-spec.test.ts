import { describe, expect, it } from 'vitest';
import { findCondition, type ValidatorFleet, type ValidatorNode } from '../../../../src/api/index.ts';
import { Cluster, fleetOf, nodeOf, receivedReport } from '../cluster.ts';
import { fleetPass, nodePass, settle } from './passes.ts';

function running(spec: object): Cluster {
  const cluster = new Cluster();
  cluster.put(fleetOf('flock', { replicas: 1, template: { spec } }));
  settle(cluster);
  return cluster;
}

const statuses = (object: ValidatorFleet | ValidatorNode | undefined, ...types: readonly string[]) =>
  types.map((type) => findCondition(object!, type)?.status);

describe('after a change of the spec', () => {
  it('a fleet is Reconciling and not Converged until its validators have taken the change', () => {
    const cluster = running({});
    const state = () => statuses(cluster.get<ValidatorFleet>('ValidatorFleet', 'flock'), 'Converged', 'Reconciling');
    cluster.put(fleetOf('flock', { replicas: 1, template: { spec: { storage: { size: '2Gi' } } } }));
    fleetPass(cluster);
    expect(state()).toEqual(['False', 'True']);
    settle(cluster);
    expect(state()).toEqual(['True', 'False']);
  });

  it('a validator is not judged by the last report of its earlier pod', () => {
    const cluster = running({});
    const gpu = { resources: { gpu: { count: 1 } } };
    const reportAt = (at: number) => {
      const said = receivedReport('solo', at);
      return { received: { ...said, report: { ...said.report, backend: 'tensorflow-gpu' } } };
    };
    const state = () =>
      statuses(cluster.get<ValidatorNode>('ValidatorNode', 'solo'), 'Ready', 'Connected', 'ShardsHeld', 'BackendReady');
    cluster.put(nodeOf('solo', gpu));
    settle(cluster);
    const old = reportAt(cluster.now);
    cluster.writeNodeStatus('solo', old);
    expect(state()).toEqual(['True', 'True', 'True', 'True']);

    cluster.put(nodeOf('solo', { ...gpu, image: 'murmuration:new' }));
    nodePass(cluster);
    cluster.kubelet('solo');
    cluster.now += 5_000;
    nodePass(cluster);
    cluster.kubelet('solo');
    cluster.writeNodeStatus('solo', old);
    expect(state()).toEqual(['False', 'False', 'Unknown', 'Unknown']);
    cluster.writeNodeStatus('solo', reportAt(cluster.now));
    expect(state()).toEqual(['True', 'True', 'True', 'True']);
  });
});
