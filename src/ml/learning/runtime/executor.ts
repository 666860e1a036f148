import { totalmem } from 'node:os';
import { join } from 'node:path';
import { LOST_GPU_BACKEND } from '../../../api/index.ts';
import { errorMessage } from '../../../lib/base/index.ts';
import { isInChunks } from '../../../lib/disk/index.ts';
import { type Executor, exactExecutor, loadOnnxRuntime, loadWebGpu, tensorFlowExecutor } from '../../graph/index.ts';
import { type LoadModelOptions, matchesPin, PretrainedError } from '../../pretrained/index.ts';
import { BackendUnavailableError } from '../errors.ts';
import type { BackendName, BaseModel, LearnerLog } from '../types.ts';
import { gpuOutcome, recordGpuOutcome, webGpuModeOf } from './gpu-state.ts';
import { packagesInstalled } from './installation.ts';
import type { Backend } from './tensorflow/backend.ts';

export interface ChosenExecutor {
  readonly executor: Executor;
  /** TensorFlow.js, if it was loaded. */
  readonly backend?: Backend;
}

/**
 * Chooses what runs pretrained models in this thread: a GPU if MURMURATION_WEBGPU allows it, else onnxruntime if it is installed, and
 * else TensorFlow.js. The image murmuration-tensorflow does not have onnxruntime.
 * @param wanted a backend that MURMURATION_BACKEND names is used even if onnxruntime is installed
 * @param loadBackend loads TensorFlow.js. It is called at most once, and only if that is needed
 * @param onLost called when the executor has lost its GPU. The next choice in this process is the CPU
 * @param threads of onnxruntime. Default: one for each core
 */
export async function chooseExecutor(
  wanted: BackendName | undefined,
  loadBackend: () => Promise<Backend>,
  log: LearnerLog,
  onLost?: (error: Error) => void,
  threads?: number,
): Promise<ChosenExecutor> {
  if (wanted !== undefined) return onTensorFlow(await loadBackend());
  await packagesInstalled();
  const mode = webGpuModeOf(process.env);
  let backend: Backend | undefined;
  if (mode !== 'off' && gpuOutcome() !== LOST_GPU_BACKEND) {
    const executor = await tryWebGpu(mode === 'software', log, onLost);
    if (executor !== undefined) return { executor };
    // Some drivers have CUDA, but not Vulkan.
    backend = await loadBackend();
    recordGpuOutcome(backend.name === 'tensorflow-gpu' ? backend.name : 'onnxruntime');
    if (backend.name === 'tensorflow-gpu') return onTensorFlow(backend);
  }
  try {
    return { executor: loadOnnxRuntime(threads), ...(backend && { backend }) };
  } catch (error) {
    log('info', 'onnxruntime is not available', { why: errorMessage(error).split('\n')[0] });
    return onTensorFlow(backend ?? (await loadBackend()));
  }
}

const onTensorFlow = (backend: Backend): ChosenExecutor => ({
  executor: tensorFlowExecutor(backend.core, backend.name),
  backend,
});

async function tryWebGpu(
  allowsSoftware: boolean,
  log: LearnerLog,
  onLost?: (error: Error) => void,
): Promise<Executor | undefined> {
  try {
    const executor = await loadWebGpu({
      allowsSoftware,
      onLost(error) {
        recordGpuOutcome(LOST_GPU_BACKEND);
        log('warn', error.message, { why: errorMessage(error.cause) });
        onLost?.(error);
      },
    });
    recordGpuOutcome(executor.name === 'webgpu' ? 'webgpu' : 'webgpu-software');
    log('info', 'transformers run on WebGPU', { device: executor.device?.name });
    return executor;
  } catch (error) {
    log('warn', 'WebGPU is not available', { why: errorMessage(error) });
    return undefined;
  }
}

export const NO_SIMD =
  'The processor lacks WebAssembly SIMD, which exact arithmetic needs. Use a node with SSE 4.1 or NEON.';

/** The executor with exact arithmetic. @param backend must be wasm @throws BackendUnavailableError */
export function exactExecutorOf({ core }: Backend): Executor {
  const executor = exactExecutor(core);
  if (executor === undefined) throw new BackendUnavailableError(NO_SIMD);
  return executor;
}

/** How a base is loaded in this process. */
export function loadOptionsOf(
  executor: Executor,
  base: BaseModel,
  quantize?: LoadModelOptions['quantize'],
): LoadModelOptions {
  return {
    executor: executor.isExact === true ? checkingFiles(executor, base) : executor,
    cache: base.cache,
    cacheKey: base.cacheKey,
    quantize,
    memoryLimit: Math.min(process.constrainedMemory() || totalmem(), totalmem()),
  };
}

/**
 * Checks the files after each load. They are otherwise checked once a day, and a result from damaged weights would be evidence against
 * this validator.
 */
function checkingFiles(executor: Executor, { folder, files = [] }: BaseModel): Executor {
  return {
    ...executor,
    async load(graph, options) {
      const session = await executor.load(graph, options);
      try {
        for (const file of files) {
          // Chunks are checked when they are read.
          if (isInChunks(join(folder, file.path))) continue;
          if (await matchesPin(join(folder, file.path), file, new AbortController().signal)) continue;
          throw new PretrainedError(
            'PretrainedDigestMismatch',
            `${file.path} of the pretrained model is damaged on this validator. It is repaired within a day, or when the pod is restarted.`,
          );
        }
        return session;
      } catch (error) {
        session.dispose();
        throw error;
      }
    },
  };
}
