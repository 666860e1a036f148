import { describe, expect, it } from 'vitest';
import type { ValidatorFleet, ValidatorNode } from '../../../../src/api/index.ts';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { buildNode } from '../../../../src/operator/fleet/children/node.ts';
import { changedField } from '../../../../src/operator/node/changed-field.ts';
import { buildPod, plannedPodHash } from '../../../../src/operator/node/children/pod.ts';
import { strategicMerge } from '../../../../src/operator/node/children/strategic-merge.ts';
import { podHashOf } from '../../../../src/operator/objects/pod.ts';
import { Cluster, fleetOf, nodeOf, SETTING } from '../cluster.ts';

function node(spec: object = {}): ValidatorNode {
  return new Cluster().put(nodeOf('solo', spec)) as unknown as ValidatorNode;
}

const containers = (pod: Pod) => [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];

describe('the pod of a validator', () => {
  it('has only the named keys of a Secret with tokens, only in the validator, and starts without it', () => {
    const tokens = ['write', 'read', 'read'].map((key) => ({ name: 'hub.tokens', key }));
    const pod = buildPod(node(), { ...SETTING, tokens });
    const volumes = pod.spec?.volumes?.filter(({ secret }) => secret?.secretName === 'hub.tokens');
    const items = ['read', 'write'].map((key) => ({ key, path: key }));
    expect(volumes).toMatchObject([{ secret: { items, optional: true } }]);
    const mounts = containers(pod).map(({ volumeMounts }) =>
      volumeMounts?.find(({ name }) => name === volumes?.[0]?.name),
    );
    expect(mounts).toMatchObject([undefined, { mountPath: '/data/secret/hub.tokens', readOnly: true }]);
  });

  it('has its grants, and only the keys of their Secrets that they need', () => {
    const grants = [
      { url: 's3://lake/$(HOME)', secretRef: { name: 'lake' } },
      { url: 'hf://acme', secretRef: { name: 'lake' } },
    ];
    const pod = buildPod(node({ grants }), SETTING);
    const { secret } = pod.spec?.volumes?.find((volume) => volume.secret?.secretName === 'lake') ?? {};
    const keys = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN', 'token'];
    expect(secret).toMatchObject({ items: keys.map((key) => ({ key })), optional: true });
    const { value = '' } = pod.spec?.containers[0]?.env?.find(({ name }) => name === 'MURMURATION_GRANTS') ?? {};
    expect(value).not.toContain('$');
    expect(JSON.parse(value)).toEqual(grants);
  });

  it('passes the arguments that the program expects', () => {
    const [signer, validator] = containers(buildPod(node(), SETTING));
    expect(signer).toMatchObject({
      name: 'signer',
      restartPolicy: 'Always',
      args: [
        'signer',
        '--key',
        '/keys/stake/stake.key',
        '--socket',
        '/run/murmuration/signer.sock',
        '--state-dir',
        '/var/lib/murmuration',
      ],
    });
    expect(validator?.args).toEqual([
      'validator',
      '--name',
      'solo',
      '--network',
      'garden/default',
      '--authority',
      '12D3Authority',
      '--identity',
      '/keys/identity/identity.key',
      '--charter',
      '/etc/murmuration/charter/charter.bin',
      '--state-dir',
      '/var/lib/murmuration/validator',
      '--signer',
      '/run/murmuration/signer.sock',
      '--listen',
      '/ip4/0.0.0.0/tcp/4001',
      '--http',
      '0.0.0.0:8080',
      '--mounts',
      '/data',
    ]);
  });

  it('mounts the stake key only into the signer (invariant 2)', () => {
    const mounting = containers(buildPod(node(), SETTING)).filter(({ volumeMounts }) =>
      volumeMounts?.some(({ name }) => name === 'stake'),
    );
    expect(mounting.map(({ name }) => name)).toEqual(['signer']);
  });

  it('runs under the restricted pod security standard', () => {
    const pod = buildPod(node(), SETTING);
    expect(pod.spec?.automountServiceAccountToken).toBe(false);
    expect(pod.spec?.securityContext).toMatchObject({
      runAsNonRoot: true,
      runAsUser: 65_532,
      seccompProfile: { type: 'RuntimeDefault' },
    });
    for (const { securityContext } of containers(pod)) {
      expect(securityContext).toEqual({
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ['ALL'] },
      });
    }
  });

  it('has a CPU limit for each container if the spec has one, as a quota on limits.cpu wants', () => {
    const cpus = (limits: object) =>
      containers(buildPod(node({ resources: { limits } }), SETTING)).map(({ resources }) => resources?.limits?.cpu);
    expect(cpus({ cpu: '2', memory: '1Gi' })).toEqual(['500m', '2']);
    expect(cpus({ memory: '1Gi' })).toEqual([undefined, undefined]);
  });

  it('requests no more memory than its limit', () => {
    const pod = buildPod(node({ resources: { limits: { memory: '128Mi' } } }), SETTING);
    expect(pod.spec?.containers[0]?.resources?.requests).toEqual({ cpu: '50m', memory: '128Mi' });
  });

  it('mounts the data of models, but no claim that does not exist', () => {
    const setting = {
      ...SETTING,
      sources: [
        { configMap: { name: 'rows.v1', key: 'data.csv' } },
        { claim: { claimName: 'there', path: 'a.csv' } },
        { claim: { claimName: 'missing', path: 'b.csv' } },
      ],
      claims: new Set(['there']),
    };
    const pod = buildPod(node({ data: { configMap: 'mine' } }), setting);
    const mounts = pod.spec?.containers[0]?.volumeMounts?.map(({ mountPath }) => mountPath);
    expect(mounts?.filter((path) => path.startsWith('/data'))).toEqual([
      '/data/configmap/rows.v1',
      '/data/claim/there',
      '/data/own',
    ]);
  });

  it('requests GPUs as an extended resource or by resource claims', () => {
    const plain = buildPod(node({ resources: { gpu: { count: 2 } } }), SETTING);
    expect(plain.spec?.containers[0]?.resources?.limits).toMatchObject({ 'nvidia.com/gpu': '2' });
    const resourceClaims = [{ name: 'gpu', resourceClaimTemplateName: 'one-gpu' }];
    const claimed = buildPod(node({ resources: { gpu: { resourceClaims } } }), SETTING);
    expect(claimed.spec?.resourceClaims).toEqual(resourceClaims);
    expect(claimed.spec?.containers[0]?.resources?.claims).toEqual([{ name: 'gpu' }]);
  });

  it('hides all GPUs from a validator that trains on the CPU, and is the same pod otherwise', () => {
    const env = (spec: object) => buildPod(node(spec), SETTING).spec?.containers[0]?.env;
    expect(env({ backend: 'cpu' })).toEqual([{ name: 'CUDA_VISIBLE_DEVICES', value: '-1' }]);
    for (const backend of ['auto', 'gpu']) {
      expect(plannedPodHash(node({ backend }), SETTING)).toBe(plannedPodHash(node(), SETTING));
    }
  });

  it('merges the pod template last, but keeps the labels of the operator', () => {
    const podTemplate = {
      metadata: { labels: { team: 'birds', 'app.kubernetes.io/instance': 'other' } },
      spec: {
        nodeSelector: { disk: 'fast' },
        containers: [
          { name: 'validator', env: [{ name: 'DEBUG', value: '1' }] },
          { name: 'extra', image: 'x' },
        ],
      },
    };
    const pod = buildPod(node({ podTemplate }), SETTING);
    expect(pod.metadata.labels).toMatchObject({ team: 'birds', 'app.kubernetes.io/instance': 'solo' });
    expect(pod.spec?.nodeSelector).toEqual({ disk: 'fast' });
    expect(pod.spec?.containers.map(({ name }) => name)).toEqual(['validator', 'extra']);
    expect(pod.spec?.containers[0]).toMatchObject({ env: [{ name: 'DEBUG', value: '1' }], args: expect.anything() });
  });

  it.each(['none', null, [null]])('is built also if the pod template says containers: %j', (containers) => {
    const pod = buildPod(node({ podTemplate: { spec: { containers } } }), SETTING);
    expect(pod.metadata.name).toBe('solo');
  });

  it('has the same hash in every release, so that an upgrade of the operator restarts nothing', () => {
    // Never change a hash here: every running pod that has it would be replaced.
    expect(plannedPodHash(node(), SETTING)).toBe('59127c19aeeb9486');
    const everything = {
      network: 'birds',
      image: 'example/murmuration:1',
      imagePullSecrets: [{ name: 'pull' }],
      resources: { gpu: { count: 2 } },
      data: { configMap: 'mine' },
      stake: { amount: 5, keySecretRef: { name: 'brought' } },
      podTemplate: {
        metadata: { labels: { zone: 'a' }, annotations: { note: 'b' } },
        spec: { nodeSelector: { disk: 'fast' } },
      },
    };
    const labels = { 'murmuration.dev/fleet': 'flock', team: 'birds' };
    const full = new Cluster().put(nodeOf('flock-0', everything, { labels })) as unknown as ValidatorNode;
    const sources = [
      { configMap: { name: 'rows.v1', key: 'data.csv' } },
      { claim: { claimName: 'there', path: 'a.csv' } },
    ];
    expect(plannedPodHash(full, { ...SETTING, sources, claims: new Set(['there']) })).toBe('16e81f6db6b68707');
  });

  it('has the same hash for its fleet as for itself, also while it is cordoned or paused', () => {
    const cluster = new Cluster();
    const fleet = cluster.put(fleetOf('flock', { template: { spec: { image: 'murmuration:1' } } }));
    const planned = buildNode(fleet as unknown as ValidatorFleet, 0);
    const stored = cluster.put({ ...planned, spec: { ...planned.spec, cordon: true, paused: true } } as never);
    expect(plannedPodHash(stored as unknown as ValidatorNode, SETTING)).toBe(plannedPodHash(planned, SETTING));
  });

  it('has another hash only if the pod would be different', () => {
    const hash = podHashOf(buildPod(node(), SETTING));
    expect(hash).toBe(plannedPodHash(node({ stake: { amount: 5 }, storage: { size: '2Gi' } }), SETTING));
    expect(hash).not.toBe(plannedPodHash(node({ image: 'other' }), SETTING));
    expect(hash).not.toBe(plannedPodHash(node(), { ...SETTING, image: 'murmuration:0.2.0' }));
  });
});

describe('a strategic merge', () => {
  it('merges lists by name, replaces other lists, and removes fields that are null', () => {
    const base = { containers: [{ name: 'a', args: ['x'], tty: true }], tolerations: [{ key: 'one' }] };
    const patch = { containers: [{ name: 'a', args: ['y'], tty: null }, { name: 'b' }], tolerations: [{ key: 'two' }] };
    expect(strategicMerge(base, patch)).toEqual({
      containers: [{ name: 'a', args: ['y'] }, { name: 'b' }],
      tolerations: [{ key: 'two' }],
    });
  });
});

it('the signer is told which stake key is reserved for it, and pods of earlier releases are not replaced for that', () => {
  const publicKey = `02${'a'.repeat(64)}`;
  const pod = buildPod({ ...node(), status: { stake: { publicKey, reserved: true } } }, SETTING);
  expect(pod.spec?.initContainers?.[0]?.env).toContainEqual({ name: 'STAKE_PUBLIC_KEY', value: publicKey });
  expect(podHashOf(pod)).toBe(podHashOf(buildPod(node(), SETTING)));
});

describe('why a pod is replaced', () => {
  it('is explained by the first field that differs', () => {
    const live = buildPod(node(), SETTING);
    expect(changedField(live, buildPod(node(), SETTING))).toBeUndefined();
    expect(changedField(live, buildPod(node({ image: 'new:2' }), SETTING))).toBe('spec.initContainers[0].image');
    const labelled = node({ podTemplate: { metadata: { labels: { zone: 'a' } } } });
    expect(changedField(live, buildPod(labelled, SETTING))).toBe('metadata.labels.zone');
    expect(changedField(live, buildPod(node({ resources: { limits: { memory: '2Gi' } } }), SETTING))).toBe(
      'spec.containers[0].resources.limits.memory',
    );
  });
});

it('the signer gets the charter and the uid of its volume, and no pod is replaced for that', () => {
  const pod = buildPod(node(), SETTING, 'claim-uid');
  const [signer] = pod.spec!.initContainers!;
  expect(signer!.volumeMounts).toContainEqual({
    name: 'charter',
    mountPath: '/etc/murmuration/charter',
    readOnly: true,
  });
  expect(Object.fromEntries(signer!.env!.map(({ name, value }) => [name, value]))).toMatchObject({
    CHARTER_AUTHORITY: SETTING.authority,
    CHARTER_NETWORK: 'garden/default',
    VOLUME_UID: 'claim-uid',
  });
  expect(podHashOf(pod)).toBe(podHashOf(buildPod(node(), SETTING)));
  expect(changedField(pod, buildPod(node(), SETTING))).toBeUndefined();
});
