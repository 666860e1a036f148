import { describe, expect, it } from 'vitest';
import { findCondition, type ModelShard, type ValidatorNode } from '../../../src/api/index.ts';
import { BadRequest, Forbidden, InternalError, Invalid, type Pod } from '../../../src/lib/kube/index.ts';
import { planFleet } from '../../../src/operator/fleet/plan.ts';
import { fleetStatus } from '../../../src/operator/fleet/status.ts';
import { takenNames } from '../../../src/operator/model/plan.ts';
import { checkKey } from '../../../src/operator/node/keys.ts';
import { planNode } from '../../../src/operator/node/plan.ts';
import { type Refusal, refusalOf } from '../../../src/operator/reconcile/refusal.ts';
import { Cluster, fleetOf, nodeOf } from './cluster.ts';

const REFUSED: Refusal = { reason: 'SpecInvalid', message: 'create Pod: 422. Correct the field of the spec.' };

/** A validator with pod, keys and reservation, at rest. */
function settled(spec: object = {}, name = 'solo'): Cluster {
  const cluster = new Cluster();
  cluster.put(nodeOf(name, spec));
  passes(cluster, name);
  return cluster;
}

function passes(cluster: Cluster, name: string): void {
  for (let round = 0; round < 10; round++) {
    for (const action of planNode(cluster.nodeWorld(name)!))
      cluster.perform(action, () => cluster.writeNodeStatus(name));
    cluster.kubelet(name);
    cluster.writeNodeStatus(name);
  }
}

const ready = (cluster: Cluster, name = 'solo') =>
  findCondition(cluster.get<ValidatorNode>('ValidatorNode', name)!, 'Ready');

describe('an error of the API server', () => {
  const error = (of: typeof Invalid) => new of({ attempt: 'create Pod garden/solo', code: 422 }, 'spec.hostname: no');
  it.each([
    [Invalid, 'SpecInvalid'],
    [BadRequest, 'SpecInvalid'],
    [Forbidden, 'Forbidden'],
  ])('%o needs a user, and says what to do', (of, reason) => {
    expect(refusalOf(error(of))).toMatchObject({
      reason,
      message: expect.stringMatching(/spec\.hostname: no\. [A-Z]/),
    });
  });
  it.each([
    [
      'failed quota: q: must specify limits.cpu for: a,b; limits.memory for: a',
      'Set spec.resources.limits.cpu and spec.resources.limits.memory, since',
    ],
    [
      'failed quota: q: must specify limits.cpu,memory',
      'Set spec.resources.limits.cpu and spec.resources.requests.memory',
    ],
    ['failed quota: q: must specify limits.cpu for: vllm', 'Set spec.vllm.resources.limits.cpu, since'],
    ['exceeded quota: q, requested: cpu=1,pods=1, used: cpu=1,pods=1', 'Raise the quota q, or delete other objects'],
    [
      'exceeded quota: q, requested: cpu=1,limits.memory=1Gi, used: cpu=1',
      'lower spec.resources.requests.cpu and spec.resources.limits.memory.',
    ],
    ['exceeded quota: q, requested: requests.nvidia.com/gpu=1, used:', 'lower spec.resources.gpu.'],
    [
      'exceeded quota: q, requested: ssd.storageclass.storage.k8s.io/requests.storage=1Gi, used:',
      'lower spec.storage.size.',
    ],
  ])('about a quota names the fields: %s', (said, expected) => {
    const refusal = refusalOf(new Forbidden({ attempt: 'create Pod garden/solo', code: 403 }, said));
    expect(refusal?.message).toContain(expected);
  });
  it('that can go away is not a refusal', () => {
    expect(refusalOf(error(InternalError))).toBeUndefined();
  });
});

describe('a ValidatorNode', () => {
  it('is not Ready while something is refused, even if its pod runs', () => {
    const cluster = settled();
    expect(ready(cluster)?.status).toBe('True');
    cluster.writeNodeStatus('solo', { refused: [REFUSED] });
    expect(ready(cluster)).toMatchObject({ status: 'False', reason: 'SpecInvalid', message: REFUSED.message });
  });

  it('that is paused before its first start says so', () => {
    const cluster = settled({ paused: true });
    expect(cluster.get<Pod>('Pod', 'solo')).toBeUndefined();
    expect(ready(cluster)).toMatchObject({
      status: 'False',
      reason: 'Paused',
      message: expect.stringContaining('spec.paused'),
    });
    expect(findCondition(cluster.get<ValidatorNode>('ValidatorNode', 'solo')!, 'Stalled')?.status).toBe('True');
  });

  it('does not change a volume of the same size in another notation', () => {
    const cluster = settled({ storage: { size: '1024Mi' } });
    const volume = cluster.get('PersistentVolumeClaim', 'solo-data') as { spec?: object } | undefined;
    cluster.put({ ...volume, spec: { ...volume?.spec, resources: { requests: { storage: '1Gi' } } } } as never);
    expect(planNode(cluster.nodeWorld('solo')!)).toEqual([]);
  });

  it("names the field of the spec if a user's Secret is missing, also after a key was recorded", () => {
    const node = nodeOf('solo', { identity: {}, stake: { keySecretRef: { name: 'typo' } } }) as ValidatorNode;
    expect(checkKey(node, 'stake', { is: 'absent' }, '02ab')).toMatchObject({
      reason: 'KeyMissing',
      message: expect.stringContaining('named by spec.stake.keySecretRef, does not exist'),
    });
  });
});

describe('a ValidatorFleet', () => {
  const fleetWith = (template: object): Cluster => {
    const cluster = new Cluster();
    cluster.put(fleetOf('flock', { replicas: 1, template: { spec: template } }));
    for (let round = 0; round < 10; round++) {
      for (const action of planFleet(cluster.fleetWorld('flock'))) cluster.perform(action);
      passes(cluster, 'flock-0');
    }
    return cluster;
  };

  it('is not Ready while the API server refuses its validators', () => {
    const status = fleetStatus(fleetWith({}).fleetWorld('flock'), [REFUSED]);
    expect(findCondition({ status }, 'Ready')).toMatchObject({ status: 'False', reason: 'SpecInvalid' });
    expect(findCondition({ status }, 'Progressing')?.status).toBe('False');
  });

  it('reverts changes to a validator, except cordon and paused', () => {
    const cluster = fleetWith({});
    expect(planFleet(cluster.fleetWorld('flock'))).toEqual([]);
    const node = cluster.get<ValidatorNode>('ValidatorNode', 'flock-0')!;
    cluster.put({ ...node, spec: { ...node.spec, image: 'other', paused: true } } as never);
    expect(planFleet(cluster.fleetWorld('flock')).filter((action) => action.do === 'patch')).toMatchObject([
      { key: { name: 'flock-0' }, patch: { spec: { image: null } } },
    ]);
  });

  it('with a paused validator that is not up to date reports Paused instead of InProgress', () => {
    const cluster = fleetWith({ paused: true });
    const status = fleetStatus(cluster.fleetWorld('flock'));
    expect(findCondition({ status }, 'Converged')).toMatchObject({ status: 'False', reason: 'Paused' });
    expect(findCondition({ status }, 'Progressing')?.status).toBe('False');
  });
});

it('a Model reports that a ModelShard of a user has the name of one of its shards', () => {
  const shard = (name: string) => ({ metadata: { name, namespace: 'garden' } }) as ModelShard;
  const model = { metadata: { name: 'digits', uid: 'u' }, spec: { shards: { count: 2 } } };
  const seen = { model, shards: ['digits-1', 'digits-2', 'pinned'].map(shard), namespaceTerminating: false };
  expect(takenNames(seen as never)).toMatchObject([
    { reason: 'NameTaken', message: expect.stringContaining('ModelShard digits-1 exists') },
  ]);
});
