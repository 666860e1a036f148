import { describe, expect, it } from 'vitest';
import { backendCondition } from '../../../../src/operator/node/backend-state.ts';
import { buildPod } from '../../../../src/operator/node/children/pod.ts';
import type { NodeWorld } from '../../../../src/operator/node/world.ts';
import { trimPod } from '../../../../src/operator/watch/trim-objects.ts';
import { Cluster, NOW, nodeOf, receivedReport, SETTING } from '../cluster.ts';

function judge(spec: object, backend: string | undefined) {
  const node = new Cluster().put(nodeOf('solo', spec)) as unknown as NodeWorld['node'];
  const pod = trimPod(buildPod(node, SETTING) as NonNullable<NodeWorld['pod']>);
  const said = receivedReport('solo', NOW);
  return backendCondition({
    node,
    pod,
    received: backend === undefined ? undefined : { ...said, report: { ...said.report, backend } },
  });
}
const gpu = { resources: { gpu: { count: 1 } } };
const env = [{ name: 'MURMURATION_BACKEND', value: 'tensorflow-gpu' }];

describe('condition BackendReady', () => {
  it.each([
    ['no GPU was asked for', {}, 'wasm', 'True Reconciled'],
    ['it trains on the CPU as the spec says', { backend: 'cpu' }, 'tensorflow', 'True Reconciled'],
    ['it trains on its GPU', gpu, 'tensorflow-gpu', 'True Reconciled'],
    ['it has not reported yet', gpu, undefined, 'Unknown Pending'],
    ['it is still reading its data', gpu, 'none', 'Unknown Pending'],
    ['the image has no TensorFlow for GPUs', gpu, 'wasm', 'False GpuNotUsed'],
    ['transformers run on its GPU', gpu, 'webgpu', 'True Reconciled'],
    ['the device is software', gpu, 'webgpu-software', 'False GpuNotUsed'],
    ['transformers have fallen back to the CPU', gpu, 'onnxruntime', 'False GpuNotUsed'],
    ['the GPU was lost', gpu, 'webgpu-lost', 'False GpuLost'],
    ['TensorFlow finds no GPU', gpu, 'tensorflow', 'False GpuNotUsed'],
    ['the spec wants a GPU and requests none', { backend: 'gpu' }, 'tensorflow', 'False GpuNotUsed'],
    ['the pod gets a GPU that the spec forbids to use', { ...gpu, backend: 'cpu' }, 'tensorflow', 'False GpuNotUsed'],
    [
      'the GPU is requested as a plain limit',
      { resources: { limits: { 'nvidia.com/mig-1g.5gb': 1 } } },
      'cpu',
      'False GpuNotUsed',
    ],
    [
      'the pod template requests it',
      {
        podTemplate: {
          spec: { containers: [{ name: 'validator', resources: { limits: { 'nvidia.com/gpu': 1 } } }] },
        },
      },
      'wasm',
      'False GpuNotUsed',
    ],
    [
      'MURMURATION_BACKEND names one',
      { podTemplate: { spec: { containers: [{ name: 'validator', env }] } } },
      'tensorflow',
      'False GpuNotUsed',
    ],
  ])('if %s', (_, spec, backend, expected) => {
    const { status, reason } = judge(spec, backend);
    expect(`${status} ${reason}`).toBe(expected);
  });

  it.each(['wasm', 'tensorflow', 'onnxruntime', 'webgpu-software'])(
    'advises the GPU image on backend %s only if the pod has another',
    (backend) => {
      for (const image of ['murmuration-gpu:1', 'localhost:5000/team/murmuration-gpu@sha256:00'])
        expect(judge({ ...gpu, image }, backend).message).not.toMatch(/murmuration-gpu|Request a GPU/);
      const other = { ...gpu, image: 'murmuration-gpu/murmuration-tensorflow:1' };
      expect(judge(other, backend).message).toContain('Set spec.image to murmuration-gpu');
    },
  );

  it('says what to change', () => {
    expect(judge(gpu, 'wasm').message).toMatch(/not in murmuration:0\.1\.0.*Set spec\.image to murmuration-gpu/);
    expect(judge(gpu, 'tensorflow').message).toContain('kubectl logs solo -c validator');
    expect(judge({ backend: 'gpu' }, 'tensorflow').message).toContain('Request a GPU in spec.resources.gpu');
  });
});
