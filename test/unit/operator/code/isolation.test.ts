/** What the author of a Model or of a runtime cannot make a training pod reach. */
import { describe, expect, it } from 'vitest';
import { LABELS, type Model } from '../../../../src/api/index.ts';
import type { AnyKind, Existing, KubeObject, Secret, Stores } from '../../../../src/lib/kube/index.ts';
import { protectedIn } from '../../../../src/operator/code/protected.ts';
import { chooseRuntime } from '../../../../src/operator/code/runtime.ts';
import { tokenDigestOf } from '../../../../src/operator/code/token.ts';
import { STAKE_KEY } from '../../../../src/operator/labels.ts';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import { SETTING } from '../cluster.ts';
import { codeModel, created, trainer, UPLOAD, withRuntime, worldOf } from './objects.ts';

const objectOf = (kind: string, name: string, metadata: object, spec: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace: 'garden', ...metadata },
  spec,
});

const OBJECTS: readonly KubeObject[] = [
  trainer('a', { podTemplate: { spec: { serviceAccountName: 'lake-reader' } } }).node,
  trainer('b', { network: 'other', stake: { keySecretRef: { name: 'brought' } } }).node,
  trainer('c', { podTemplate: { spec: { serviceAccountName: 'default' } } }).node,
  trainer('far', {}, { namespace: 'field' }).node,
  objectOf('Network', 'default', {}, { chain: { gasAccount: { secretRef: { name: 'gas' } } } }),
  objectOf('Secret', 'deleted-stake', { labels: { [LABELS.node]: 'deleted' } }),
  objectOf('PersistentVolumeClaim', 'deleted-data', { labels: { [LABELS.node]: 'deleted' } }),
  objectOf('PersistentVolumeClaim', 'rows', {}),
];

const stores = {
  of: ({ kind }: AnyKind) => ({
    list: (namespace: string) => OBJECTS.filter((one) => one.kind === kind && one.metadata.namespace === namespace),
  }),
} as unknown as Stores;

const choiceFor = (podTemplate: object) =>
  chooseRuntime(worldOf({ protected: protectedIn(stores, 'garden') }), withRuntime({ podTemplate }).node);

const volume = (source: object): object => ({ spec: { volumes: [{ name: 'x', ...source }] } });
const container = (fields: object): object => ({ spec: { containers: [{ name: 'code', ...fields }] } });
const secret = (secretName: string): object => volume({ secret: { secretName } });
const claim = (claimName: string): object => volume({ persistentVolumeClaim: { claimName } });
const clone = (field: string): object =>
  volume({
    ephemeral: { volumeClaimTemplate: { spec: { [field]: { kind: 'PersistentVolumeClaim', name: 'a-data' } } } },
  });

describe('the podTemplate of a runtime', () => {
  it.each([
    ['Secret a-identity', secret('a-identity')],
    ['Secret brought', secret('brought')],
    ['Secret deleted-stake', secret('deleted-stake')],
    ['Secret gas', container({ env: [{ name: 'X', valueFrom: { secretKeyRef: { name: 'gas', key: 'account' } } }] })],
    ['claim b-data', claim('b-data')],
    ['claim deleted-data', claim('deleted-data')],
    ['claim a-data', clone('dataSource')],
    ['claim a-data', clone('dataSourceRef')],
    ['service account lake-reader', { spec: { serviceAccountName: 'lake-reader' } }],
    ['service account lake-reader', { spec: { serviceAccount: 'lake-reader' } }],
    ['hostPath', volume({ hostPath: { path: '/var/lib/kubelet' } })],
    ['hostPID', { spec: { hostPID: true } }],
    ['hostNetwork', { spec: { hostNetwork: true } }],
    ['privileged', container({ securityContext: { privileged: true } })],
  ])('is refused for %s', (named, podTemplate) => {
    expect(choiceFor(podTemplate)).toEqual({ is: 'refused', message: expect.stringContaining(named) });
  });

  it.each([
    claim('rows'),
    secret('hub-token'),
    // It is the key of a validator only in another namespace.
    secret('far-stake'),
    { spec: { serviceAccountName: 'trainer', hostPID: false } },
    { spec: { serviceAccountName: 'default' } },
    { metadata: { labels: { team: 'vision' } } },
  ])('may be %j', (podTemplate) => {
    expect(choiceFor(podTemplate).is).toBe('allowed');
  });

  it.each([
    { labels: { [LABELS.network]: 'default' } },
    { labels: { [LABELS.node]: 'a' } },
    { annotations: { [STAKE_KEY]: '00' } },
  ])('cannot pass the pod off as a validator with %j', (metadata) => {
    expect(() => withRuntime({ podTemplate: { metadata } })).toThrow('which the operator alone sets');
  });

  it('cannot give the pod the name label of validators or of the operator', () => {
    const labels = { 'app.kubernetes.io/name': 'murmuration-validator' };
    const [pod] = created(worldOf({ trainers: [withRuntime({ podTemplate: { metadata: { labels } } })] }));
    expect(pod?.metadata.labels?.['app.kubernetes.io/name']).toBe('murmuration-training');
  });
});

describe('a Model', () => {
  const podOf = (model: Model) => created(worldOf({ model, trainers: [withRuntime({ allowCode: true })] }))[0]!;

  it('gets none of its texts into the containers, where Kubernetes would expand variables', () => {
    const text = '$(SECRET)';
    const model = codeModel({ config: { [text]: text }, loss: text, upload: { ...UPLOAD, file: text } });
    const metadata = { ...model.metadata, name: 'chosen', labels: { [LABELS.network]: 'x' }, annotations: { x: text } };
    const pod = podOf({ ...model, metadata });
    expect(JSON.stringify(pod)).not.toContain(text);
    expect(JSON.stringify([pod.spec?.initContainers, pod.spec?.containers])).not.toContain('chosen');
    expect(Object.keys(pod.metadata.labels ?? {})).not.toContain(LABELS.network);
  });

  it('changes nothing but the image and the command of the code', () => {
    const usual = podOf(codeModel()).spec;
    expect(podOf(codeModel({ image: 'mine:2', command: ['run'] })).spec).toEqual({
      ...usual,
      containers: [{ ...usual?.containers[0], image: 'mine:2', command: ['run'] }],
    });
  });

  it.each([
    ['nobody', []],
    ['another Model of its name', [{ apiVersion: 'v1', kind: 'Model', name: 'loans', uid: 'other', controller: true }]],
  ])('cannot take a Secret that belongs to %s for its token', (_, ownerReferences) => {
    const found = { ...objectOf('Secret', 'loans-code-token', { ownerReferences }), data: { token: 'eA==' } };
    expect(tokenDigestOf(codeModel(), found as unknown as Existing<Secret>)).toBeUndefined();
  });
});

it('a validator keeps the port with weights and uploads on loopback, where its default is', () => {
  expect(buildPod(trainer('a').node, SETTING).spec?.containers[0]?.args).not.toContain('--blocks');
});
