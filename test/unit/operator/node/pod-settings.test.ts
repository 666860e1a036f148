import { expect, it } from 'vitest';
import type { Stores } from '../../../../src/lib/kube/index.ts';
import { PodSettings } from '../../../../src/operator/node/pod-settings.ts';

it('mounts no Secret for a Model that any validator of the namespace has in a grant, and none at all if they are refused', () => {
  const models = ['lake', 'hub'].map((name) => ({
    metadata: {},
    spec: { architecture: { pretrained: { tokenSecretRef: { name, key: 'token' } } } },
  }));
  const nodes = [{ spec: {} }, { spec: { network: 'other', grants: [{ secretRef: { name: 'lake' } }] } }];
  const stores = { of: () => ({ byIndex: () => models, list: () => nodes }) } as unknown as Stores;
  const setting = new PodSettings('image', () => 'authority').of(stores, 'default', 'default');
  expect(setting?.tokens).toEqual([{ name: 'hub', key: 'token' }]);
  const refusing = new PodSettings('image', () => 'authority', { refusesTokens: true });
  expect(refusing.of(stores, 'default', 'default')?.tokens).toEqual([]);
});
