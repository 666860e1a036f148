import { totalmem } from 'node:os';
import type { NamedTensor } from '../../src/lib/codec/index.ts';
import { elementsOf, loadOnnxRuntime, tensorFlowExecutor } from '../../src/ml/graph/index.ts';
import { exactExecutorOf } from '../../src/ml/learning/runtime/executor.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import type { LoadModelOptions } from '../../src/ml/pretrained/index.ts';

export const EXECUTORS = ['onnxruntime', 'int8', 'wasm'] as const;
export type ExecutorName = (typeof EXECUTORS)[number] | 'exact';

/** How a model is loaded into this process. @param cache a folder for this model only */
export async function loadOptions(name: ExecutorName, cache: string, threads = 1): Promise<LoadModelOptions> {
  if (name === 'exact')
    return { executor: exactExecutorOf(await loadBackend('wasm', () => undefined)), cache, memoryLimit: totalmem() };
  const backend = name === 'wasm' ? await loadBackend(name, () => undefined) : undefined;
  const executor = backend === undefined ? loadOnnxRuntime(threads) : tensorFlowExecutor(backend.core, backend.name);
  return { executor, cache, memoryLimit: totalmem(), quantize: name === 'int8' ? name : undefined };
}

/** Tensors that share the memory of one array, one after another. */
export function viewsOf(flat: Float32Array, parameters: readonly Omit<NamedTensor, 'data'>[]): readonly NamedTensor[] {
  let end = 0;
  return parameters.map(({ name, shape }) => {
    end += elementsOf(shape);
    return { name, shape, data: flat.subarray(end - elementsOf(shape), end) };
  });
}
