import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  type Client,
  type KubeObject,
  Namespace,
  Node,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from '../../../src/lib/kube/index.ts';
import { generateIdentity } from '../../../src/network/membership/index.ts';
import { generateStakeKey } from '../../../src/network/trust/index.ts';
import { StakeKeyReservation, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { fleet, has, node, type Stage, setStage, untilSettled } from './stage.ts';

let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
});
afterEach(() => stage.end());

const ready = (name: string) =>
  stage.until(`${name} is Ready`, async () => {
    const found = await stage.get(ValidatorNode, name);
    return found !== undefined && has(found, 'Ready', 'True') ? found : undefined;
  });

const says = (name: string, reason: string) =>
  stage.until(`${name} says ${reason}`, async () => {
    const found = await stage.get(ValidatorNode, name);
    return found !== undefined && has(found, 'Ready', 'False', reason) ? found : undefined;
  });

const gone = (name: string) =>
  stage.until(`${name} is gone`, async () => (await stage.get(ValidatorNode, name)) === undefined);

const reservationsOf = async (client: Client, uid: string) =>
  (await client.list(StakeKeyReservation)).items.filter(({ spec }) => spec.nodeRef.uid === uid);

const secret = (name: string, data: Readonly<Record<string, Uint8Array>>): object => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  data: Object.fromEntries(Object.entries(data).map(([key, bytes]) => [key, Buffer.from(bytes).toString('base64')])),
});

describe('the keys of a ValidatorNode', () => {
  it('are recorded before the pod is created, and kept when the pod is replaced', async () => {
    await stage.apply(node('solo'));
    const before = await ready('solo');
    const pod = await stage.get(Pod, 'solo');
    await stage.client.delete(Pod, stage.key('solo'), { gracePeriodSeconds: 0 });
    await stage.until('another pod runs', async () => {
      const found = await stage.get(Pod, 'solo');
      return found !== undefined && found.metadata.uid !== pod?.metadata.uid;
    });
    const after = await ready('solo');
    expect(after.status?.peerId).toBe(before.status?.peerId);
    expect(after.status?.stake).toEqual(before.status?.stake);
  });

  it('are never replaced once recorded: a lost Secret has to be restored', async () => {
    await stage.apply(node('solo'));
    await ready('solo');
    const kept = await stage.get(Secret, 'solo-stake');
    await stage.client.delete(Secret, stage.key('solo-stake'));
    const broken = await says('solo', 'KeyMissing');
    expect(broken.status?.conditions?.[0]?.message).toMatch(
      /never replaces a key that was in use.*restore the Secret/i,
    );
    await stage.restart();
    await says('solo', 'KeyMissing');
    expect(await stage.get(Secret, 'solo-stake')).toBeUndefined();
    const { name, namespace, labels } = kept!.metadata;
    await stage.client.create(Secret, { ...kept!, metadata: { name, namespace, labels } });
    await ready('solo');
  });

  it('can be provided by the user; a malformed key is reported, and correcting the Secret is enough', async () => {
    const identity = await generateIdentity();
    await stage.apply(secret('my-identity', { 'identity.key': identity.key }));
    await stage.apply(secret('my-stake', { 'stake.key': Buffer.from('short') }));
    await stage.apply(
      node('solo', {
        identity: { secretRef: { name: 'my-identity' } },
        stake: { keySecretRef: { name: 'my-stake' } },
      }),
    );
    const broken = await says('solo', 'KeyMalformed');
    expect(broken.status?.conditions?.[0]?.message).toContain('my-stake');
    expect(await stage.get(Pod, 'solo')).toBeUndefined();
    await stage.apply(secret('my-stake', { 'stake.key': generateStakeKey() }));
    const mended = await ready('solo');
    expect(mended.status?.peerId).toBe(identity.peerId);
  });

  it('are the only ones that the operator reads: those that it has made, and those that a spec names', async () => {
    await stage.apply(secret('named', { 'stake.key': generateStakeKey() }));
    await stage.apply(secret('private', { 'stake.key': generateStakeKey() }));
    const read = new Set<string>();
    const onRequest = (message: unknown): void => {
      const { method, path, headers } = (
        message as { request: Record<'method' | 'path', string> & { headers: unknown } }
      ).request;
      if (method !== 'GET' || !String(headers).includes('murmuration-operator')) return;
      const { pathname, searchParams } = new URL(path, stage.api.url);
      const [, name] = /\/secrets(?:\/(.+))?$/.exec(pathname) ?? [];
      if (pathname.includes('/secrets')) read.add(name ?? `all with ${searchParams.get('labelSelector')}`);
    };
    subscribe('undici:request:create', onRequest);
    try {
      await stage.restart();
      await stage.apply(node('solo', { stake: { keySecretRef: { name: 'named' } } }));
      await ready('solo');
    } finally {
      unsubscribe('undici:request:create', onRequest);
    }
    expect([...read].sort()).toEqual([
      'all with app.kubernetes.io/managed-by=murmuration',
      'murmuration-authority',
      'named',
    ]);
  });

  it('are used by one validator at a time', async () => {
    await stage.apply(secret('shared', { 'stake.key': generateStakeKey() }));
    await stage.apply(node('one', { stake: { keySecretRef: { name: 'shared' } } }));
    await ready('one');
    await stage.apply(node('two', { stake: { keySecretRef: { name: 'shared' } } }));
    const refused = await says('two', 'KeyInUse');
    expect(refused.status?.conditions?.[0]?.message).toContain(`${stage.namespace}/one`);
    expect(await stage.get(Pod, 'two')).toBeUndefined();
    await stage.client.delete(ValidatorNode, stage.key('one'));
    await gone('one');
    await ready('two');
  });
});

describe('the stake key of a running validator', () => {
  const two = async (): Promise<void> => {
    await stage.apply(secret('shared', { 'stake.key': generateStakeKey() }));
    await stage.apply(node('one', { stake: { keySecretRef: { name: 'shared' } } }));
    await ready('one');
    await stage.apply(node('two', { stake: { keySecretRef: { name: 'shared' } } }));
    await says('two', 'KeyInUse');
  };

  it('stays its own if somebody deletes the StakeKeyReservation while another validator waits', async () => {
    await two();
    const { uid } = (await stage.get(ValidatorNode, 'one'))!.metadata;
    const [before] = await reservationsOf(stage.client, uid);
    await stage.client.delete(StakeKeyReservation, { namespace: '', name: before!.metadata.name });
    const after = await stage.until('it is reserved again', async () => {
      const [found] = (await stage.client.list(StakeKeyReservation)).items.filter(
        ({ metadata }) => metadata.name === before!.metadata.name && metadata.uid !== before!.metadata.uid,
      );
      return found;
    });
    expect(after.spec.nodeRef.name).toBe('one');
    expect(await stage.get(Pod, 'two')).toBeUndefined();
  });

  it('is not free after its pod was deleted by force on a machine that is cut off', async () => {
    await two();
    const pod = (await stage.get(Pod, 'one'))!;
    const machine = { namespace: '', name: pod.spec?.nodeName ?? '' };
    const say = async (status: string): Promise<void> => {
      const now = new Date().toISOString().replace(/\.\d+Z$/, 'Z');
      const condition = { type: 'Ready', status, reason: 'Test', message: '', lastTransitionTime: now };
      await stage.client.patchStatus(Node, machine, { conditions: [condition] });
    };
    await stage.until('its status names the pod', async () => {
      return (await stage.get(ValidatorNode, 'one'))?.status?.podUid === pod.metadata.uid;
    });
    await say('Unknown');
    await stage.client.delete(Pod, stage.key('one'), { gracePeriodSeconds: 0 });
    await says('one', 'NodeLost');
    await stage.client.delete(ValidatorNode, stage.key('one'));
    await stage.restart();
    const waits = await stage.until('the deletion says what to do', async () => {
      const found = await stage.get(ValidatorNode, 'one');
      return found?.status?.conditions?.[0]?.message.includes('pod-is-gone=') ? found : undefined;
    });
    expect(await stage.get(Pod, 'two')).toBeUndefined();
    const [, value] = /pod-is-gone=(\S+)/.exec(waits.status?.conditions?.[0]?.message ?? '') ?? [];
    await stage.client.patch(ValidatorNode, stage.key('one'), {
      metadata: { annotations: { 'murmuration.dev/pod-is-gone': value } },
    });
    await gone('one');
    await ready('two');
  });
});

describe('the deletion of a ValidatorNode', () => {
  it('deletes its pod, Service, volume, keys and reservation', async () => {
    await stage.apply(node('solo'));
    const { metadata } = await ready('solo');
    await stage.client.delete(ValidatorNode, stage.key('solo'));
    await gone('solo');
    for (const [kind, name] of [
      [Pod, 'solo'],
      [Service, 'solo'],
      [PersistentVolumeClaim, 'solo-data'],
      [Secret, 'solo-identity'],
      [Secret, 'solo-stake'],
    ] as const) {
      await stage.until(
        `${kind.kind} ${name} is gone`,
        async () => (await stage.get<KubeObject>(kind, name)) === undefined,
      );
    }
    expect(await reservationsOf(stage.client, metadata.uid)).toEqual([]);
  });

  it('keeps volume and keys with retain: Retain, and a new validator of that name uses them', async () => {
    await stage.apply(node('solo', { storage: { retain: 'Retain' } }));
    const before = await ready('solo');
    const volume = await stage.get(PersistentVolumeClaim, 'solo-data');
    await stage.client.delete(ValidatorNode, stage.key('solo'));
    await gone('solo');
    expect(await reservationsOf(stage.client, before.metadata.uid)).toEqual([]);
    expect((await stage.get(PersistentVolumeClaim, 'solo-data'))?.metadata.uid).toBe(volume?.metadata.uid);
    expect(await stage.get(Secret, 'solo-stake')).toBeDefined();
    await stage.apply(node('solo', { storage: { retain: 'Retain' } }));
    const after = await ready('solo');
    expect(after.metadata.uid).not.toBe(before.metadata.uid);
    expect(after.status?.peerId).toBe(before.status?.peerId);
    expect(after.status?.stake?.publicKey).toBe(before.status?.stake?.publicKey);
  });

  it('releases the stake key only after the pod is gone, since it may still sign', async () => {
    await stage.apply(node('solo'));
    const { metadata } = await ready('solo');
    stage.kubelet.lost = true;
    await stage.client.delete(ValidatorNode, stage.key('solo'));
    await stage.until('the pod is told to stop', async () => {
      const pod = await stage.get(Pod, 'solo');
      return pod?.metadata.deletionTimestamp !== undefined;
    });
    expect(await reservationsOf(stage.client, metadata.uid)).toHaveLength(1);
    expect(await stage.get(ValidatorNode, 'solo')).toBeDefined();
    stage.kubelet.lost = false;
    await gone('solo');
    expect(await reservationsOf(stage.client, metadata.uid)).toEqual([]);
  });

  it('never blocks the deletion of the namespace', async () => {
    await stage.apply(fleet('flock', 2));
    await untilSettled(stage, 'flock', 2);
    await stage.client.delete(Namespace, { namespace: '', name: stage.namespace });
    // Delete everything in the namespace, as the namespace controller does.
    const { items } = await stage.client.list(ValidatorNode, { namespace: stage.namespace });
    await stage.client.delete(ValidatorFleet, stage.key('flock'));
    for (const { metadata } of items) await stage.client.delete(ValidatorNode, stage.key(metadata.name));
    for (const { metadata } of items) await gone(metadata.name);
    for (const { metadata } of items) expect(await reservationsOf(stage.client, metadata.uid)).toEqual([]);
  });
});

it('a reservation is released if its ValidatorNode was removed without running finalizers', async () => {
  await stage.apply(node('solo'));
  const { metadata } = await ready('solo');
  await stage.operator.stop();
  await stage.client.delete(ValidatorNode, stage.key('solo'));
  await stage.client.patch(ValidatorNode, stage.key('solo'), { metadata: { finalizers: null } });
  // The garbage collector of a real cluster does this.
  await stage.client.delete(Pod, stage.key('solo'), { gracePeriodSeconds: 0 });
  await stage.restart();
  await stage.until('it is released', async () => (await reservationsOf(stage.client, metadata.uid)).length === 0);
});
