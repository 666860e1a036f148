import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FLEET_CONDITIONS, MODEL_CONDITIONS, NODE_CONDITIONS } from '../../../src/api/index.ts';
import { PersistentVolumeClaim, Pod, Secret } from '../../../src/lib/kube/index.ts';
import { Model, ModelShard, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { fleet, has, model, type Stage, setStage, untilSettled, versions } from './stage.ts';

let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
});
afterEach(() => stage.end());

const CID = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy';
const CHUNKS = 6;

const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
const shard = async () => (await stage.get(ModelShard, 'digits-0'))?.status;
const holders = async () => (await shard())?.holders ?? [];

/**
 * Reports a certified version with six chunks in one shard, stored completely by these validators and not at all by the
 * others.
 */
async function versionHeldBy(uid: string, nodes: ReadonlySet<string>): Promise<void> {
  const certified = { cid: CID, age: 500, bytes: 9640, chunks: CHUNKS, voters: 4, at: Date.now() };
  const report = { uid, age: 510, loss: 0.1, accuracy: 0.96, divergence: 0.01, certified };
  const spoken = new Set<string>();
  stage.kubelet.onRunning = ({ metadata }) => {
    spoken.add(metadata.name);
    const bitmap = Uint8Array.of(nodes.has(metadata.name) ? 0b111111 : 0);
    overlay()?.report(metadata.name, { models: [report], held: [{ model: uid, cid: CID, chunks: CHUNKS, bitmap }] });
  };
  // The report of one validator can let the operator remove another one before that has reported.
  await stage.until('all have reported', async () => {
    const { items } = await stage.client.list(ValidatorNode, { namespace: stage.namespace });
    return items.every(({ metadata }) => spoken.has(metadata.name));
  });
}

/** Creates a fleet with one fully replicated shard. */
async function replicated(size: number, replicas: number): Promise<string> {
  await stage.apply(fleet('flock', size));
  await stage.apply(model('digits', { shards: { count: 1, replicas } }));
  await untilSettled(stage, 'flock', size);
  const { uid } = (await stage.get(Model, 'digits'))!.metadata;
  const all = new Set(Array.from({ length: size }, (_, index) => `flock-${index}`));
  await versionHeldBy(uid, all);
  await stage.until('the model is Replicated', async () => {
    const found = await stage.get(Model, 'digits');
    return found !== undefined && has(found, MODEL_CONDITIONS.Replicated, 'True');
  });
  return uid;
}

describe('cordoning a validator', () => {
  it('copies and verifies its chunks before removing it from a shard (invariant 4)', async () => {
    const uid = await replicated(3, 2);
    const before = (await holders()).map(({ node }) => node);
    await versionHeldBy(uid, new Set(before));
    const [leaving = ''] = before;
    await stage.client.patch(ValidatorNode, stage.key(leaving), { spec: { cordon: true } });
    const others = ['flock-0', 'flock-1', 'flock-2'].filter((name) => name !== leaving);
    await stage.until('another one is assigned and the leaving one is Draining', async () => {
      const now = new Map((await holders()).map(({ node, state }) => [node, state]));
      return now.get(leaving) === 'Draining' && others.every((name) => now.has(name));
    });
    const drained = async (status: string, reason: string) =>
      stage.until(`Drained is ${status}`, async () => {
        const found = await stage.get(ValidatorNode, leaving);
        return found !== undefined && has(found, NODE_CONDITIONS.Drained, status, reason);
      });
    await drained('False', 'Draining');
    await versionHeldBy(uid, new Set(['flock-0', 'flock-1', 'flock-2']));
    await drained('True', 'Drained');
    expect((await holders()).map(({ node, state }) => [node, state])).toEqual(others.map((name) => [name, 'Verified']));
    expect((await stage.get(ValidatorNode, leaving))?.spec.cordon).toBe(true);
  });
});

describe('scale-down', () => {
  it('stops at the replica count and says what to do; deleting a validator manually still works', async () => {
    await replicated(2, 2);
    await stage.client.scale(ValidatorFleet, stage.key('flock'), 1);
    const stopped = await stage.until('the fleet says UnderReplicated', async () => {
      const found = await stage.get(ValidatorFleet, 'flock');
      return found !== undefined && has(found, FLEET_CONDITIONS.Ready, 'False', 'UnderReplicated') ? found : undefined;
    });
    expect(stopped.status?.conditions?.[0]?.message).toMatch(/flock-1 cannot be removed.*lower shards\.replicas/);
    expect(await stage.get(ValidatorNode, 'flock-1')).toBeDefined();
    await stage.client.delete(ValidatorNode, stage.key('flock-1'));
    await untilSettled(stage, 'flock', 1);
  });

  it('is cancelled when the fleet grows again', async () => {
    await replicated(2, 2);
    await stage.client.scale(ValidatorFleet, stage.key('flock'), 1);
    await stage.until('flock-1 is cordoned', async () => (await stage.get(ValidatorNode, 'flock-1'))?.spec.cordon);
    await stage.client.scale(ValidatorFleet, stage.key('flock'), 2);
    await untilSettled(stage, 'flock', 2);
    expect((await stage.get(ValidatorNode, 'flock-1'))?.spec.cordon).toBe(false);
  });
});

describe('scaling to zero', () => {
  const pods = async () => (await stage.client.list(Pod, { namespace: stage.namespace })).items;
  const members = () => overlay()?.charter?.members.flatMap(({ name, role }) => (role === 'validator' ? [name] : []));
  const scale = async (replicas: number) => {
    await stage.client.scale(ValidatorFleet, stage.key('flock'), replicas);
    await untilSettled(stage, 'flock', replicas);
  };

  it('stops the pods, and continues with the same keys and volumes, also after a restart of the operator', async () => {
    await replicated(2, 2);
    const kept = await versions(stage, [Secret, PersistentVolumeClaim]);
    await scale(0);
    expect(await pods()).toEqual([]);
    await stage.restart();
    await stage.until('the charter has no validators', async () => members()?.length === 0);
    expect((await holders()).map(({ node }) => node)).toEqual(['flock-0', 'flock-1']);
    await scale(2);
    expect(await versions(stage, [Secret, PersistentVolumeClaim])).toEqual(kept);
  });

  it('starts a surplus validator with the only copy before it removes it (invariant 4)', async () => {
    await stage.apply(fleet('flock', 2));
    await stage.apply(model('digits', { shards: { count: 1, replicas: 1 } }));
    await untilSettled(stage, 'flock', 2);
    const { uid } = (await stage.get(Model, 'digits'))!.metadata;
    const held = async (text: string) =>
      stage.until(text, async () => (await holders()).map((one) => `${one.node} ${one.state}`).join(', ') === text);
    await stage.client.patch(ValidatorNode, stage.key('flock-0'), { spec: { cordon: true } });
    await versionHeldBy(uid, new Set(['flock-1']));
    await held('flock-1 Verified');
    await scale(0);
    await stage.client.patch(ValidatorNode, stage.key('flock-0'), { spec: { cordon: null } });
    await stage.client.scale(ValidatorFleet, stage.key('flock'), 1);
    await held('flock-0 Assigned, flock-1 Draining');
    await versionHeldBy(uid, new Set(['flock-1']));
    expect(await pods()).toHaveLength(2);
    await versionHeldBy(uid, new Set(['flock-0', 'flock-1']));
    await untilSettled(stage, 'flock', 1);
    await held('flock-0 Verified');
  });

  it('leaves the vote to another fleet of the network', async () => {
    await stage.apply(model('digits'));
    await stage.apply(fleet('flock', 2));
    await stage.apply(fleet('other', 1));
    await untilSettled(stage, 'flock', 2);
    await untilSettled(stage, 'other', 1);
    const { uid } = (await stage.get(Model, 'digits'))!.metadata;
    stage.kubelet.onRunning = ({ metadata }) => {
      const from = overlay()?.charter?.models[0]?.voting?.find(({ set }) => set === '')?.from;
      const models = [{ uid, age: 10, loss: 0.1, accuracy: 0.9, divergence: 0.01 }];
      overlay()?.report(metadata.name, { votes: 2, models, closed: from === undefined ? [] : [{ uid, from }] });
    };
    const lastSet = () => overlay()?.charter?.models[0]?.voting?.at(-1)?.set || undefined;
    const before = await stage.until('all three vote', async () => lastSet());
    // One change of the voting set follows another only after the heights of the first were reached.
    stage.kubelet.onRunning = ({ metadata }) => {
      const models = [{ uid, age: 10_000, loss: 0.1, accuracy: 0.9, divergence: 0.01 }];
      overlay()?.report(metadata.name, { votes: 2, models });
    };
    await scale(0);
    await stage.until('the other fleet votes alone', async () => (lastSet() ?? before) !== before);
    expect(members()).toEqual(['other-0']);
  });
});

describe('deleting the only validator of a fleet', () => {
  const uidOf = async (name: string) => (await stage.get(ValidatorNode, name))?.metadata.uid;

  it('passes its chunks to its successor through a temporary validator (invariant 4)', async () => {
    const uid = await replicated(1, 1);
    const deleted = await uidOf('flock-0');
    await stage.client.delete(ValidatorNode, stage.key('flock-0'));
    await stage.until('flock-1 is assigned', async () => (await holders()).some(({ node }) => node === 'flock-1'));
    expect(await uidOf('flock-0')).toBe(deleted);
    await versionHeldBy(uid, new Set(['flock-0', 'flock-1']));
    await stage.until('flock-1 is gone', async () => (await uidOf('flock-1')) === undefined);
    await untilSettled(stage, 'flock', 1);
    expect(await uidOf('flock-0')).not.toBe(deleted);
  });
});

describe('a suspended fleet', () => {
  const suspend = (is: boolean) => stage.client.patch(ValidatorFleet, stage.key('flock'), { spec: { suspend: is } });
  const drainIs = (name: string, status: string, reason: string) =>
    stage.until(`Drained of ${name} is ${reason}`, async () =>
      has((await stage.get(ValidatorNode, name))!, NODE_CONDITIONS.Drained, status, reason),
    );

  /** @returns the uid of the Model, and the validator with the only copy */
  async function suspended(): Promise<readonly [string, string]> {
    const uid = await replicated(2, 1);
    await suspend(true);
    await untilSettled(stage, 'flock', 0);
    return [uid, (await holders())[0]!.node];
  }

  it('keeps the cordon of a user when it is resumed', async () => {
    const [, holder] = await suspended();
    await stage.client.patch(ValidatorNode, stage.key(holder), { spec: { cordon: true } });
    await drainIs(holder, 'False', 'FleetSuspended');
    await suspend(false);
    await untilSettled(stage, 'flock', 2);
    await drainIs(holder, 'True', 'Drained');
  });

  it('starts new validators after one with the Model has reported', async () => {
    const [uid] = await suspended();
    stage.kubelet.onRunning = () => undefined;
    await stage.client.patch(ValidatorFleet, stage.key('flock'), { spec: { suspend: false, replicas: 3 } });
    await stage.until('flock-2 is in the charter, and waits', async () => {
      const found = await stage.get(ValidatorNode, 'flock-2');
      return found?.status?.stake?.votingWeight !== undefined && has(found, 'PodReady', 'False', 'WaitingForModel');
    });
    // Once, when the operator has listened for long enough, it reconciles all validators. The start must not depend on that.
    await stage.until('silence counts', async () =>
      has((await stage.get(ValidatorNode, 'flock-2'))!, 'ShardsHeld', 'Unknown', 'NoReports'),
    );
    await versionHeldBy(uid, new Set(['flock-0', 'flock-1', 'flock-2']));
    await untilSettled(stage, 'flock', 3);
  });

  it('starts a deleted validator once more, also after a restart of the operator (invariant 4)', async () => {
    const [uid, holder] = await suspended();
    const deleted = (await stage.get(ValidatorNode, holder))!.metadata.uid;
    await stage.client.delete(ValidatorNode, stage.key(holder));
    await drainIs(holder, 'False', 'FleetSuspended');
    await stage.restart();
    await Promise.all([versionHeldBy(uid, new Set([holder])), suspend(false)]);
    expect((await stage.get(Pod, holder))?.metadata.ownerReferences?.[0]?.uid).toBe(deleted);
    await versionHeldBy(uid, new Set(['flock-0', 'flock-1']));
    await stage.until('it is gone', async () => (await stage.get(ValidatorNode, holder))?.metadata.uid !== deleted);
  });
});
