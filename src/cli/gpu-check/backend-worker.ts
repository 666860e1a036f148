/** The process that measures one backend, since a driver can crash or hang. check-backends.ts starts it. */

import { errorMessage } from '../../lib/base/index.ts';
import { type Executor, loadOnnxRuntime, loadWebGpu, tensorFlowExecutor } from '../../ml/graph/index.ts';
import { loadBackend, loadOptionsOf } from '../../ml/learning/compute.ts';
import { openCheckpoint, openDecoder } from '../../ml/pretrained/index.ts';
import type { BackendTask } from './check-backends.ts';
import type { Outcome } from './compare.ts';
import { measureVllm } from './vllm-workload.ts';
import { measure } from './workloads.ts';

const { backend, workloads, base, vllm = '' }: BackendTask = JSON.parse(process.argv[2] ?? '');
const send = (news: Partial<Outcome>): Promise<unknown> => new Promise((sent) => process.send?.(news, sent));

process.on('disconnect', () => process.exit(1));
await run().catch((error: unknown) => send({ failure: errorMessage(error) }));
process.exit();

async function run(): Promise<unknown> {
  const model = await openDecoder(await openCheckpoint(base.folder));
  if (backend === 'vllm') {
    const [workload = 'adapter'] = workloads;
    const measuring = measureVllm(vllm, base, model, workload === 'int8' ? workload : undefined);
    // If only quantized weights fail, the finding must name them.
    const result = await (workload === 'int8' ? measuring.catch(errorMessage) : measuring);
    return send({ device: 'the sidecar', results: { [workload]: result } });
  }
  const executor = await loadExecutor();
  await send({ device: executor.device?.name ?? 'CUDA', isGpu: executor.name !== 'webgpu-software' });
  for (const workload of workloads) {
    const result = await measure(workload, model, loadOptionsOf(executor, base)).catch(errorMessage);
    await send({ results: { [workload]: result } });
  }
  return undefined;
}

async function loadExecutor(): Promise<Executor> {
  if (backend === 'onnxruntime') return loadOnnxRuntime();
  if (backend === 'webgpu') return loadWebGpu({ allowsSoftware: process.env.MURMURATION_WEBGPU === 'software' });
  let cause: unknown;
  // This also trains a layer model for one step.
  const loaded = await loadBackend('tensorflow-gpu', (_level, _text, fields) => {
    cause ??= fields?.why;
  }).catch((error: unknown) => Promise.reject(new Error(errorMessage(cause ?? error))));
  if (loaded.name !== 'tensorflow-gpu') throw new Error('TensorFlow finds no GPU.');
  return tensorFlowExecutor(loaded.core, loaded.name);
}
