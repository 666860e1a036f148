import { describe, expect, it } from 'vitest';
import { findCondition, type ValidatorNode } from '../../../../src/api/index.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import { relevant } from '../../../../src/operator/watch/watched.ts';
import { Cluster, nodeOf } from '../cluster.ts';

/** A running validator with a volume of 1Gi, whose spec then asks for another size. */
function resized(size: string): Cluster {
  const cluster = new Cluster();
  cluster.put(nodeOf('solo'));
  for (let round = 0; round < 15; round++) {
    for (const action of planNode(cluster.nodeWorld('solo')!))
      cluster.perform(action, () => cluster.writeNodeStatus('solo'));
    cluster.kubelet('solo');
  }
  cluster.put(nodeOf('solo', { storage: { size } }));
  return cluster;
}

const condition = (cluster: Cluster, type: string) =>
  findCondition(cluster.get<ValidatorNode>('ValidatorNode', 'solo')!, type);

describe('a volume', () => {
  it('that grows wakes the controller of the charter, from which its validator learns the size', () => {
    const { node } = resized('1Gi').nodeWorld('solo')!;
    const seen = (size: string) =>
      relevant.member({ ...node, spec: { ...node.spec, storage: { ...node.spec.storage, size } } });
    expect(seen('2Gi')).not.toEqual(seen('1Gi'));
  });

  it('has its use in the status, also while no report arrives', () => {
    const cluster = resized('1Gi');
    const received = cluster.received('solo')!;
    const disk = { usedBytes: 0, freeBytes: 0, volumeBytes: 1041 * 2 ** 20 };
    cluster.writeNodeStatus('solo', { received: { ...received, report: { ...received.report, disk } } });
    cluster.writeNodeStatus('solo', { received: undefined });
    expect(cluster.get<ValidatorNode>('ValidatorNode', 'solo')?.status?.volumeUsed).toBe('1041Mi');
  });

  it('that cannot grow is reported, while its validator stays Ready', () => {
    const cluster = resized('2Gi');
    expect(planNode(cluster.nodeWorld('solo')!)).toMatchObject([
      { do: 'apply', kind: { kind: 'PersistentVolumeClaim' } },
    ]);
    const refusal = { reason: 'Forbidden', kind: 'PersistentVolumeClaim', message: 'The class must support resize.' };
    cluster.writeNodeStatus('solo', { refused: [refusal as never] });
    expect(condition(cluster, 'Ready')?.status).toBe('True');
    const seen = {
      status: 'False',
      reason: 'VolumeNotResized',
      message: expect.stringContaining('volume of 1Gi, not'),
    };
    expect(condition(cluster, 'VolumeSized')).toMatchObject(seen);
    // While the next attempt is under way, the message stays.
    cluster.writeNodeStatus('solo');
    expect(condition(cluster, 'VolumeSized')).toMatchObject(seen);
    cluster.put(nodeOf('solo', { storage: { size: '1024Mi' } }));
    cluster.writeNodeStatus('solo');
    expect(condition(cluster, 'VolumeSized')?.status).toBe('True');
  });

  it('loses the label by which Argo CD would delete it, and keeps the others', () => {
    const cluster = resized('1Gi');
    const instance = 'app.kubernetes.io/instance';
    const volume = cluster.objects.get('PersistentVolumeClaim solo-data')!;
    const kept = ['solo-data', 'solo-identity', 'solo-stake'].map((name) => {
      const kind = name === 'solo-data' ? 'PersistentVolumeClaim' : 'Secret';
      return cluster.objects.get(`${kind} ${name}`)?.metadata.labels;
    });
    for (const labels of kept) {
      expect(labels).toMatchObject({ 'murmuration.dev/node': 'solo' });
      expect(labels).not.toHaveProperty([instance]);
    }
    cluster.put({ ...volume, metadata: { ...volume.metadata, labels: { [instance]: 'solo' } } });
    expect(planNode(cluster.nodeWorld('solo')!)).toMatchObject([
      { do: 'patch', key: { name: 'solo-data' }, patch: { metadata: { labels: { [instance]: null } } } },
    ]);
    cluster.put({ ...volume, metadata: { ...volume.metadata, labels: { [instance]: 'an-application' } } });
    expect(planNode(cluster.nodeWorld('solo')!)).toEqual([]);
  });

  it('is not asked to shrink', () => {
    const cluster = resized('512Mi');
    expect(planNode(cluster.nodeWorld('solo')!)).toEqual([]);
    cluster.writeNodeStatus('solo');
    expect(condition(cluster, 'VolumeSized')?.message).toContain('Set spec.storage.size to 1Gi');
    expect(condition(cluster, 'Ready')?.status).toBe('True');
  });
});
