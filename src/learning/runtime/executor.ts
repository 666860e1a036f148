import { totalmem } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../../base/index.ts';
import { type Executor, exactExecutor, loadOnnxRuntime, tensorFlowExecutor } from '../../graph/index.ts';
import { type LoadModelOptions, matchesPin, PretrainedError } from '../../pretrained/index.ts';
import { BackendUnavailableError } from '../errors.ts';
import type { BackendName, BaseModel, LearnerLog } from '../types.ts';
import type { Backend } from './tensorflow/backend.ts';

export interface ChosenExecutor {
  readonly executor: Executor;
  /** TensorFlow.js, if the executor computes with it. */
  readonly backend?: Backend;
}

/**
 * Chooses what runs pretrained models in this thread: onnxruntime if it is installed, and else TensorFlow.js. The images with native
 * TensorFlow do not have onnxruntime.
 * @param wanted a backend that MURMURATION_BACKEND names is used even if onnxruntime is installed
 * @param loadBackend loads TensorFlow.js, and is called only if that is needed
 */
export async function chooseExecutor(
  wanted: BackendName | undefined,
  loadBackend: () => Promise<Backend>,
  log: LearnerLog,
): Promise<ChosenExecutor> {
  if (wanted === undefined) {
    try {
      return { executor: loadOnnxRuntime() };
    } catch (error) {
      log('info', 'onnxruntime is not available', { why: errorMessage(error).split('\n')[0] });
    }
  }
  const backend = await loadBackend();
  return { executor: tensorFlowExecutor(backend.core, backend.name), backend };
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
