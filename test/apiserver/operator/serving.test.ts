import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Pod, Secret, Service } from '../../../src/lib/kube/index.ts';
import { apiKeyDigestOf } from '../../../src/network/membership/index.ts';
import { Model, ValidatorNode } from '../../../src/operator/kinds.ts';
import { fleet, has, model, type Stage, setStage, untilSettled } from './stage.ts';

let stage: Stage;
beforeEach(async () => {
  stage = await setStage();
});
afterEach(() => stage.end());

const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
const chartered = (name: string) => overlay()?.charter?.models.find((one) => one.name === name);
const untilModel = (what: string, check: (model: Model) => boolean, name = 'digits') =>
  stage.until(what, async () => {
    const found = await stage.get(Model, name);
    return found !== undefined && check(found) && found;
  });
const hasAddress = ({ status }: Model): boolean => status?.serving?.service !== undefined;

describe('the Service of a Model', () => {
  it('selects the validators of its network, and is repaired', async () => {
    await stage.apply(fleet('flock', 1));
    await stage.apply(model('digits'));
    await untilSettled(stage, 'flock', 1);
    const { metadata, status } = await untilModel('it is named', hasAddress);
    const key = stage.key(status?.serving?.service ?? '');
    const service = await stage.client.get(Service, key);
    expect(service.metadata.ownerReferences).toMatchObject([{ uid: metadata.uid }]);
    expect(service.spec?.selector).toMatchObject({ 'murmuration.dev/network': 'default' });
    expect((await stage.get(Pod, 'flock-0'))?.metadata.labels).toMatchObject(service.spec?.selector ?? {});
    await stage.client.patch(Service, key, { spec: { selector: { 'murmuration.dev/network': 'other' } } });
    await stage.until('the change is reverted', async () => {
      return (await stage.client.get(Service, key)).spec?.selector?.['murmuration.dev/network'] === 'default';
    });
  });

  it('does not select a convicted validator, whose pod keeps running, nor its next pod', async () => {
    await stage.apply(fleet('flock', 1));
    await stage.apply(model('digits'));
    await untilSettled(stage, 'flock', 1);
    await untilModel('it is named', hasAddress);
    const key = stage.key('flock-0');
    const { selector = {} } = (await stage.client.get(Service, stage.key('digits-serving'))).spec ?? {};
    const isSelected = ({ metadata }: Pod) =>
      Object.entries(selector).every(([name, value]) => metadata.labels?.[name] === value);
    const untilPod = (what: string, check: (pod: Pod) => boolean) =>
      stage.until(what, async () => {
        const pod = await stage.get(Pod, 'flock-0');
        return pod !== undefined && check(pod) && pod;
      });
    const { uid } = (await untilPod('it is selected', isSelected)).metadata;
    await stage.operator.stop();
    const publicKey = (await stage.client.get(ValidatorNode, key)).status?.stake?.publicKey;
    const conviction = { id: 'a'.repeat(32), publicKey, reason: 'ForgedAnswer', model: 'digits' };
    await stage.client.patchStatus(ValidatorNode, key, { conviction });
    await stage.restart();
    expect((await untilPod('it is left out', (pod) => !isSelected(pod))).metadata.uid).toBe(uid);
    await stage.client.delete(Pod, key);
    expect(isSelected(await untilPod('it is replaced', ({ metadata }) => metadata.uid !== uid))).toBe(false);
  });

  it('has the type and the annotations of the spec, and loses them with it', async () => {
    const untilService = (type: string, annotations: string) =>
      stage.until(`it is a ${type} with "${annotations}"`, async () => {
        const { metadata, spec } = (await stage.get(Service, 'digits-serving')) ?? {};
        const own = Object.keys(metadata?.annotations ?? {}).filter((name) => !name.includes('/'));
        return spec?.type === type && own.toSorted().join() === annotations;
      });
    const change = (service: object | null) =>
      stage.client.patch(Model, stage.key('digits'), { spec: { serving: { service } } });
    await stage.apply(model('digits', { serving: { service: { type: 'NodePort', annotations: { a: '1', b: '2' } } } }));
    await untilService('NodePort', 'a,b');
    await change({ annotations: { b: null } });
    await untilService('NodePort', 'a');
    await change(null);
    await untilService('ClusterIP', '');
  });

  it('is not taken over from somebody else', async () => {
    const spec = { selector: { app: 'web' }, ports: [{ port: 80 }] };
    await stage.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'digits-serving' }, spec });
    const foreign = await stage.get(Service, 'digits-serving');
    await stage.apply(model('digits'));
    const found = await untilModel('that is reported', (one) => has(one, 'Serving', 'False', 'NameTaken'));
    expect(hasAddress(found)).toBe(false);
    expect(await stage.get(Service, 'digits-serving')).toEqual(foreign);
  });
});

it('after an upgrade, a Model serves what it did before: the best version, or the latest if it is from 0.2.0', async () => {
  await stage.apply(fleet('flock', 1));
  await stage.operator.stop();
  for (const defaultVersion of ['best', 'latest']) {
    await stage.apply(model(defaultVersion));
    // What the operator of the last release leaves.
    const status = { observedGeneration: 1, serving: { defaultVersion } };
    await stage.client.patchStatus(Model, stage.key(defaultVersion), status as never);
  }
  await stage.restart();
  for (const name of ['best', 'latest']) {
    const { status } = await untilModel('it has a status again', hasAddress, name);
    expect(status?.serving).not.toHaveProperty('defaultVersion');
    expect(status?.serving?.policy).toBe(name);
    expect((await stage.until('it is chartered', async () => chartered(name))).spec.serving?.version).toBe(name);
  }
  expect((await stage.get(Model, 'latest'))?.spec.serving?.version).toBe('latest');
});

it('the charter has the digest of an API key once its Secret exists, and keeps it when the operator restarts', async () => {
  const apiKey = 'correct-horse-battery';
  await stage.apply(fleet('flock', 1));
  await stage.apply(model('digits', { serving: { apiKeySecretRef: { name: 'key' } } }));
  const { metadata } = await untilModel('it is missed', (one) => has(one, 'Ready', 'False', 'ApiKeyMissing'));
  expect((await stage.until('it is chartered', async () => chartered('digits'))).apiKeyDigest).toBeUndefined();
  const data = { apiKey: Buffer.from(`${apiKey}\n`).toString('base64') };
  await stage.client.create(Secret, { apiVersion: 'v1', kind: 'Secret', metadata: stage.key('key'), data });
  const digest = apiKeyDigestOf(metadata.uid, apiKey);
  await stage.until('the digest is chartered', async () => chartered('digits')?.apiKeyDigest === digest);
  const before = overlay();
  await stage.restart();
  await stage.until('a charter is announced', async () => overlay() !== before && chartered('digits'));
  expect(new Set(overlay()?.spoken.map(({ models }) => models[0]?.apiKeyDigest))).toEqual(new Set([digest]));
  expect(JSON.stringify([overlay()?.charter, await stage.get(Model, 'digits')])).not.toContain(apiKey);
});
