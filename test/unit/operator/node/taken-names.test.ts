import { describe, expect, it } from 'vitest';
import { findCondition, type ValidatorNode } from '../../../../src/api/index.ts';
import { planNode } from '../../../../src/operator/node/plan.ts';
import type { NodeWorld } from '../../../../src/operator/node/world.ts';
import { Cluster, nodeOf } from '../cluster.ts';

/** A validator that could start, and what the user sees of it. */
function seen(others: readonly object[], change: Partial<NodeWorld> = {}) {
  const cluster = new Cluster();
  for (const object of others) cluster.put(object as never);
  cluster.put(nodeOf('web'));
  for (let round = 0; round < 20; round++) {
    const actions = planNode(cluster.nodeWorld('web', change)!);
    for (const action of actions) cluster.perform(action, () => cluster.writeNodeStatus('web', change));
    cluster.kubelet('web');
  }
  cluster.writeNodeStatus('web', change);
  const ready = findCondition(cluster.get<ValidatorNode>('ValidatorNode', 'web')!, 'Ready');
  return { cluster, ready };
}

const claim = (labels: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'web-data', labels },
  spec: { resources: { requests: { storage: '1Gi' } } },
});

describe('a name that something else has', () => {
  it('is reported for a PersistentVolumeClaim, which is left alone', () => {
    const { cluster, ready } = seen([claim({ app: 'shop' })]);
    expect(ready).toMatchObject({ status: 'False', reason: 'NameTaken' });
    expect(ready?.message).toContain('kubectl label pvc web-data murmuration.dev/node=web');
    expect(cluster.get('Pod', 'web')).toBeUndefined();
  });

  it('is accepted for a PersistentVolumeClaim that has the label of the validator', () => {
    expect(seen([claim({ 'murmuration.dev/node': 'web' })]).ready).toMatchObject({ status: 'True' });
  });

  it('changes nothing for a validator that has run with such a PersistentVolumeClaim', () => {
    const { cluster } = seen([]);
    cluster.objects.delete('PersistentVolumeClaim web-data');
    cluster.put(claim() as never);
    cluster.delete('Pod', 'web');
    cluster.kubelet('web');
    expect(planNode(cluster.nodeWorld('web')!)).toMatchObject([{ do: 'create', kind: { kind: 'Pod' } }]);
  });

  it('is reported for the ConfigMap of the charter', () => {
    const { ready } = seen([], { charterTaken: 'default-charter', isInCharter: false });
    expect(ready).toMatchObject({ status: 'False', reason: 'NameTaken' });
    expect(ready?.message).toContain('ConfigMap default-charter exists');
  });

  it('is reported for the Secret of a key', () => {
    const refusal = { reason: 'NameTaken', kind: 'Secret', message: 'Secret web-stake exists.' } as const;
    const { ready } = seen([], { refused: [refusal], stake: { is: 'absent' } });
    expect(ready).toMatchObject({ status: 'False', reason: 'NameTaken', message: 'Secret web-stake exists.' });
  });
});
