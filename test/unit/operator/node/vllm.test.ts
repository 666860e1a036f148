import { expect, it } from 'vitest';
import { type ValidatorNode, ValidatorNodeSpec, VLLM_IMAGE } from '../../../../src/api/index.ts';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import { Cluster, nodeOf, SETTING } from '../cluster.ts';

const podOf = (spec: object) =>
  buildPod(new Cluster().put(nodeOf('solo', spec)) as unknown as ValidatorNode, SETTING).spec!;

it('gives the sidecar the GPUs, and neither keys, data nor a port', () => {
  const { initContainers = [], containers } = podOf({ vllm: { resources: { gpu: { count: 2 } }, args: ['--seed=1'] } });
  const sidecar = initContainers.find(({ name }) => name === 'vllm')!;
  expect(sidecar).toMatchObject({
    image: VLLM_IMAGE,
    restartPolicy: 'Always',
    args: ['/srv/vllm', '--tensor-parallel-size=2', '--seed=1'],
    resources: { limits: { 'nvidia.com/gpu': '2' } },
    securityContext: { readOnlyRootFilesystem: true },
  });
  expect(sidecar.ports).toBeUndefined();
  expect(sidecar.volumeMounts?.filter(({ name }) => !name.startsWith('vllm-'))).toEqual([]);
  expect(JSON.stringify(sidecar.env)).not.toMatch(/STAKE|CHARTER/);
  expect(containers[0]?.args?.slice(-2)).toEqual(['--vllm', '/srv/vllm']);
  expect(containers[0]?.resources?.limits).not.toHaveProperty(['nvidia.com/gpu']);
});

it('lets training and serving share a claim', () => {
  const resources = { gpu: { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'one-gpu' }] } };
  expect(podOf({ resources, vllm: { resources } }).resourceClaims).toEqual(resources.gpu.resourceClaims);
});

it('refuses the default image without a GPU', () => {
  expect(() => ValidatorNodeSpec.parse({ vllm: {} })).toThrow('set vllm.resources.gpu');
});

it('keeps the cloud identity of a pod from its sidecars, and from the containers that the user names', () => {
  const key = 'eks.amazonaws.com/skip-containers';
  const node = nodeOf('solo', {
    vllm: { image: 'own' },
    podTemplate: { metadata: { annotations: { [key]: 'proxy' } } },
  });
  const { metadata } = buildPod(new Cluster().put(node) as unknown as ValidatorNode, SETTING);
  expect(metadata.annotations?.[key]).toBe('proxy,signer,vllm');
  expect(metadata.annotations?.['azure.workload.identity/skip-containers']).toBe('signer;vllm');
});

it.each([['--quantization=awq'], ['-q', 'awq']])(
  "takes back the validator's settings of quantization for %s",
  (...args) => {
    const sidecar = podOf({ vllm: { image: 'own', args } }).initContainers?.find(({ name }) => name === 'vllm');
    expect(sidecar?.args).toEqual(['/srv/vllm', '--quantization-config={}', ...args]);
  },
);
