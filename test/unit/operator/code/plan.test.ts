import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { LABELS } from '../../../../src/api/index.ts';
import type { Existing, Secret } from '../../../../src/lib/kube/index.ts';
import { planPods, untilNextPod } from '../../../../src/operator/code/plan.ts';
import { chooseRuntime } from '../../../../src/operator/code/runtime.ts';
import { planToken, tokenDigestOf } from '../../../../src/operator/code/token.ts';
import { SCALED_TO_ZERO } from '../../../../src/operator/labels.ts';
import { plannedPodHash } from '../../../../src/operator/node/children/pod.ts';
import { NOW, SETTING } from '../cluster.ts';
import { codeModel, created, exited, started, trainer, UPLOAD, verbs, withRuntime, worldOf } from './objects.ts';

describe('a training pod', () => {
  it('has none of the labels of validators, no API token, and only the Secret of its Model', () => {
    const [pod] = created(worldOf());
    expect(pod?.metadata.labels).toEqual({
      'app.kubernetes.io/managed-by': 'murmuration',
      'app.kubernetes.io/name': 'murmuration-training',
      [LABELS.trainingModel]: 'loans',
      [LABELS.trainingFor]: 'a',
    });
    expect(pod?.spec).toMatchObject({ automountServiceAccountToken: false, restartPolicy: 'Never' });
    const mounted = pod?.spec?.volumes?.filter(({ emptyDir }) => emptyDir === undefined);
    expect(mounted?.map(({ secret }) => secret?.secretName)).toEqual(['loans-code-token']);
  });

  it('runs the upload with the image and command of the Model, on the GPUs of the runtime', () => {
    const model = codeModel({ upload: UPLOAD, image: 'mine:2', command: ['run'] });
    const [pod] = created(
      worldOf({ model, trainers: [withRuntime({ allowCode: true, resources: { gpu: { count: 2 } } })] }),
    );
    expect(pod?.spec?.initContainers?.[0]?.args).toEqual(['code', 'prepare', '--into', '/murmuration', '--upload']);
    expect(pod?.spec?.containers[0]).toMatchObject({
      image: 'mine:2',
      command: ['run'],
      workingDir: '/murmuration/code',
      resources: { limits: { 'nvidia.com/gpu': '2' } },
      env: expect.arrayContaining([{ name: 'MURMURATION_URL', value: 'http://a.garden.svc:4005' }]),
    });
  });

  it('runs beside its validator only if they share a claim that one Node can mount', () => {
    const volumes = [{ name: 'rows', persistentVolumeClaim: { claimName: 'rows' } }];
    const alone = withRuntime({ podTemplate: { spec: { volumes } } });
    expect(created(worldOf({ trainers: [alone] }))[0]?.spec?.affinity).toBeUndefined();
    const [pod] = created(worldOf({ trainers: [{ ...alone, exclusiveClaims: new Set(['rows']) }] }));
    expect(pod?.spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution).toMatchObject([
      { labelSelector: { matchLabels: { [LABELS.node]: 'a' } } },
    ]);
  });

  it('has a name of its own, also if the names of the validators are cut off', () => {
    const trainers = ['0', '1'].map((last) => trainer(`${'v'.repeat(51)}${last}`));
    const names = created(worldOf({ trainers })).map(({ metadata }) => metadata.name);
    expect(new Set(names).size).toBe(2);
    expect(names.map((name) => name.length)).toEqual([63, 63]);
  });

  it('is not moved by Karpenter, unless its template allows it', () => {
    const name = 'karpenter.sh/do-not-disrupt';
    const movable = withRuntime({ podTemplate: { metadata: { annotations: { [name]: 'false' } } } });
    const pods = created(worldOf({ trainers: [movable, trainer('b')] }));
    expect(pods.map(({ metadata }) => metadata.annotations?.[name])).toEqual(['false', 'true']);
  });

  it('leaves the pod of the validator as it is', () => {
    const hashOf = (runtimes: unknown): string => plannedPodHash(trainer('a', { runtimes }).node, SETTING);
    expect(hashOf([{ name: 'other', image: 'other:1' }])).toBe(hashOf(undefined));
  });
});

describe('a runtime', () => {
  it.each([{ upload: UPLOAD }, { image: 'mine:2' }, { command: ['run'] }])('needs allowCode for %j', (code) => {
    const model = codeModel(code);
    expect(verbs(worldOf({ model }))).toEqual([]);
    const allowed = started(worldOf({ model, trainers: [withRuntime({ allowCode: true })] }));
    expect(allowed.pods).toHaveLength(1);
    expect(verbs({ ...allowed, trainers: [trainer('a')] })).toEqual(['delete']);
  });

  it.each([
    [{ volumes: [{ name: 'x', secret: { secretName: 'a-stake' } }] }, 'Secret a-stake'],
    [{ volumes: [{ name: 'x', projected: { sources: [{ secret: { name: 'a-stake' } }] } }] }, 'Secret a-stake'],
    [{ containers: [{ name: 'code', envFrom: [{ secretRef: { name: 'a-stake' } }] }] }, 'Secret a-stake'],
    [{ volumes: [{ name: 'x', persistentVolumeClaim: { claimName: 'a-data' } }] }, 'claim a-data'],
    [{ volumes: [{ name: 'x', projected: { sources: [{ serviceAccountToken: {} }] } }] }, 'service account'],
    [{ automountServiceAccountToken: null }, 'service account'],
    [{ restartPolicy: 'Always' }, 'restartPolicy'],
  ])('is refused with the template %j', (spec, named) => {
    expect(chooseRuntime(worldOf(), withRuntime({ podTemplate: { spec } }).node)).toEqual({
      is: 'refused',
      message: expect.stringContaining(named),
    });
  });
});

describe('the plan', () => {
  it('creates one pod for each trainer, and then nothing', () => {
    const world = started(worldOf({ trainers: [trainer('a'), trainer('b')] }));
    expect(world.pods).toHaveLength(2);
    expect(verbs(world)).toEqual([]);
  });

  it('waits for the charter and for the validator', () => {
    expect(verbs(worldOf({ isChartered: false }))).toEqual([]);
    expect(verbs(worldOf({ trainers: [trainer('a', {}, {}, 'Pending')] }))).toEqual([]);
  });

  it('replaces a pod for other code, another runtime or another token, but not for an upgrade', () => {
    const world = started(worldOf());
    expect(verbs(worldOf({ pods: world.pods, model: codeModel({ rounds: 9 }) }))).toEqual(['delete']);
    expect(verbs({ ...world, trainers: [withRuntime({ image: 'trainer:2' })] })).toEqual(['delete']);
    expect(verbs({ ...world, tokenDigest: 'e'.repeat(64) })).toEqual(['delete']);
    expect(verbs({ ...world, setting: { image: 'murmuration:2' } })).toEqual([]);
  });

  it('does not wait for a deleted pod that a finalizer holds', () => {
    const [old] = started(worldOf()).pods;
    const held = { ...old!, metadata: { ...old!.metadata, deletionTimestamp: '2026-11-21T12:00:00Z' } };
    const names = created(worldOf({ pods: [held] })).map(({ metadata }) => metadata.name);
    expect(names).toHaveLength(1);
    expect(names).not.toContain(held.metadata.name);
  });

  it('keeps a failed pod until its successor exists, and doubles the wait', () => {
    const first = started(worldOf(), exited(1));
    expect([verbs(first), untilNextPod(first)]).toEqual([[], 10_000]);
    const second = started({ ...first, now: NOW + 10_000 }, exited(1, NOW + 10_000));
    expect(planPods(second)).toMatchObject([{ do: 'delete', uid: first.pods[0]?.metadata.uid }]);
    expect(untilNextPod(second)).toBe(20_000);
  });

  it('replaces code that has ended without an error, unless its validator has ended too', () => {
    const world = { ...started(worldOf(), exited(0)), now: NOW + 10_000 };
    expect(verbs(world)).toEqual(['create']);
    expect(verbs({ ...world, trainers: [{ ...trainer('a'), hasEnded: true }] })).toEqual([]);
  });

  it('deletes the pod of a validator that is gone or stopped, and changes nothing for one that is paused', () => {
    const world = started(worldOf());
    const stopped = trainer('a', {}, { annotations: { [SCALED_TO_ZERO]: 'true' } }, 'ScaledToZero');
    expect(verbs({ ...world, trainers: [] })).toEqual(['delete']);
    expect(verbs({ ...world, trainers: [stopped] })).toEqual(['delete']);
    expect(verbs({ ...world, trainers: [trainer('a', { paused: true, runtimes: [] })] })).toEqual([]);
  });
});

it('makes the token once, and anew for a later Model of the same name', () => {
  const [model, key] = [codeModel(), Uint8Array.of(1)];
  const [action] = planToken(model, undefined, () => 'token', key);
  const secret = (action as { object: unknown }).object as Existing<Secret>;
  expect(tokenDigestOf(model, secret)).toBe(createHash('sha256').update('token').digest('hex'));
  expect(planToken(model, secret, () => 'other', key)).toEqual([]);
  const later = { ...model, metadata: { ...model.metadata, uid: 'uid-later' } };
  expect(planToken(later, secret, () => 'other', key)).toMatchObject([{ do: 'delete' }]);
});

it('gives the code a seed that survives a new token, and that other Models and other owners do not have', () => {
  const seedOf = (uid: string, token: string, key: number) => {
    const model = { ...codeModel(), metadata: { ...codeModel().metadata, uid } };
    return (planToken(model, undefined, () => token, Uint8Array.of(key))[0] as { object: Secret }).object.data?.seed;
  };
  expect(seedOf('a', 'new', 1)).toBe(seedOf('a', 'old', 1));
  expect(new Set([seedOf('a', 'old', 1), seedOf('b', 'old', 1), seedOf('a', 'old', 2)]).size).toBe(3);
});

describe('the environment of the code', () => {
  const variablesWith = (runtime: object) => {
    const env = created(worldOf({ trainers: [withRuntime(runtime)] }))[0]?.spec?.containers[0]?.env ?? [];
    return ['NVIDIA_VISIBLE_DEVICES', 'OMP_NUM_THREADS'].map((name) => env.find((one) => one.name === name)?.value);
  };
  const patched = (container: object) => ({ podTemplate: { spec: { containers: [{ name: 'code', ...container }] } } });

  it.each([
    [{}, ['void', undefined]],
    [{ resources: { gpu: { count: 1 }, limits: { cpu: '2500m' } } }, [undefined, '2']],
    [{ resources: { limits: { cpu: '200m' } } }, ['void', '1']],
    [patched({ resources: { limits: { 'nvidia.com/gpu': 1 } } }), [undefined, undefined]],
    [patched({ env: [{ name: 'NVIDIA_VISIBLE_DEVICES', value: 'all' }] }), ['all', undefined]],
  ])('follows the resources of the runtime %j', (runtime, expected) => {
    expect(variablesWith(runtime)).toEqual(expected);
  });
});
