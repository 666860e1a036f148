import { expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import type { Stores } from '../../../../src/lib/kube/index.ts';
import { buildPod, plannedPodHash } from '../../../../src/operator/node/children/pod.ts';
import { PodSettings } from '../../../../src/operator/node/pod-settings.ts';
import { Cluster, nodeOf } from '../cluster.ts';

it('mounts no Secret for a Model that any validator of the namespace has in a grant, and none at all if they are refused', () => {
  const models = ['lake', 'hub'].map((name) => ({
    metadata: {},
    spec: { architecture: { pretrained: { tokenSecretRef: { name, key: 'token' } } } },
  }));
  const nodes = [{ spec: {} }, { spec: { network: 'other', grants: [{ secretRef: { name: 'lake' } }] } }];
  const stores = {
    of: () => ({ byIndex: () => models, list: () => nodes, get: () => undefined }),
  } as unknown as Stores;
  const setting = new PodSettings('image', () => 'authority').of(stores, 'default', 'default');
  expect(setting?.tokens).toEqual([{ name: 'hub', key: 'token' }]);
  const refusing = new PodSettings('image', () => 'authority', { refusesTokens: true });
  expect(refusing.of(stores, 'default', 'default')?.tokens).toEqual([]);
});

it('gives the proxy as files to the validator of a seat, and changes no other pod', () => {
  const settingWith = (spec: object) => {
    const network = { spec: { seats: [{ node: 'seat' }], ...spec } };
    const stores = { of: () => ({ byIndex: () => [], get: () => network }) } as unknown as Stores;
    return new PodSettings('image', () => 'authority').of(stores, 'default', 'default')!;
  };
  const [without, setting] = [settingWith({}), settingWith({ proxy: { secretRef: { name: 'squid' } } })];
  const [seat, other] = ['seat', 'other'].map((name) => new Cluster().put(nodeOf(name)) as unknown as ValidatorNode);
  const { spec } = buildPod(seat!, setting);
  expect(spec?.volumes?.at(-1)).toEqual({ name: 'seat-proxy', secret: { secretName: 'squid', defaultMode: 0o440 } });
  expect(spec?.containers[0]?.volumeMounts?.at(-1)).toMatchObject({ name: 'seat-proxy', mountPath: '/data/proxy' });
  expect(JSON.stringify(spec?.initContainers)).not.toContain('proxy');
  expect(plannedPodHash(other!, setting)).toBe(plannedPodHash(other!, without));
});
