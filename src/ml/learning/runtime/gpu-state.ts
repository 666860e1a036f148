/** Whether the transformers of this process have got the GPU. Each thread chooses its own executor, and the worst outcome counts. */
import { isGpuBackend, LOST_GPU_BACKEND } from '../../../api/index.ts';
import { PROCESS_STATE, processState } from '../../../lib/threads/index.ts';

/** From the best to the worst. Each is a bit of the state. */
const OUTCOMES = ['webgpu', 'tensorflow-gpu', 'webgpu-software', 'onnxruntime', LOST_GPU_BACKEND] as const;
type Outcome = (typeof OUTCOMES)[number];

export function recordGpuOutcome(outcome: Outcome): void {
  Atomics.or(processState(), PROCESS_STATE.gpu, 1 << OUTCOMES.indexOf(outcome));
}

/** Undefined until a thread has looked for a GPU. */
export function gpuOutcome(): Outcome | undefined {
  const bits = Atomics.load(processState(), PROCESS_STATE.gpu);
  return OUTCOMES.findLast((_, at) => (bits & (1 << at)) !== 0);
}

/** The backend in a validator's status. Training on a GPU does not hide that transformers have fallen back to the CPU. */
export const reportedBackend = (training: string | undefined, outcome = gpuOutcome()): string =>
  outcome === undefined || isGpuBackend(outcome) ? (training ?? outcome ?? 'none') : outcome;

/** The devices that WebGPU may use. The GPU image sets `gpu`. @throws RangeError for an unknown value */
export function webGpuModeOf(env: Readonly<Record<string, string | undefined>>): 'off' | 'gpu' | 'software' {
  const mode = env.MURMURATION_WEBGPU || 'off';
  if (mode !== 'off' && mode !== 'gpu' && mode !== 'software')
    throw new RangeError(`"${mode}" is none of gpu, software and off`);
  // Operators of all releases say `backend: cpu` in this way, which Vulkan would ignore.
  return env.CUDA_VISIBLE_DEVICES === '-1' ? 'off' : mode;
}
