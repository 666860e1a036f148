/** Judges what a backend has computed by what the CPU has. Pure. */
import { type Finding, findingsOf } from '../doctor/finding.ts';

/** The largest relative error. GPUs multiply with fewer bits, and the CPU also quantizes activations. A wrong result has about 1. */
const TOLERANCES = { float32: 0.02, int8: 0.2, int4: 0.2, LoRA: 0.02, adapter: 0.1 };

/** Generating with these weights, a step of training, or generating with an adapter. */
export type Workload = keyof typeof TOLERANCES;
export type CheckedBackend = 'onnxruntime' | 'webgpu' | 'tensorflow-gpu' | 'vllm';

export interface Measured {
  /** Log probabilities or gradients. */
  readonly values: Float32Array;
  readonly tokensPerSecond: number;
}

/** What the process of a backend has sent before it ended. */
export interface Outcome {
  readonly device?: string | undefined;
  readonly isGpu?: boolean | undefined;
  /** A text is the cause of a failure. */
  readonly results: Partial<Record<Workload, Measured | string>>;
  /** Why it has not finished. */
  readonly failure?: string | undefined;
}

const FIXES: Readonly<Record<CheckedBackend, string>> = {
  onnxruntime: 'It needs 4Gi of memory, and onnxruntime, which the image murmuration-gpu has.',
  webgpu:
    'It needs a GPU and a current driver with Vulkan. The image murmuration-gpu has the rest: docs/operations/gpu.md.',
  'tensorflow-gpu':
    'Layer models need an NVIDIA driver, and a GPU that docs/operations/gpu.md lists for TensorFlow. The image murmuration-gpu has the rest.',
  vllm: 'Correct vllm.image or vllm.resources, or update the driver: docs/operations/vllm.md.',
};

/** The distance, in units of the spread of the expected values. */
function relativeError(values: Float32Array, expected: Float32Array): number {
  const mean = expected.reduce((a, b) => a + b, 0) / expected.length;
  const squares = (other: (at: number) => number) => expected.reduce((sum, x, at) => sum + (x - other(at)) ** 2, 0);
  return Math.sqrt(squares((at) => values[at] ?? Number.NaN) / squares(() => mean));
}

/** A backend without a GPU is a warning if another has one: cards of other makers have no CUDA. */
export function compare(cpu: Outcome, outcomes: readonly (readonly [CheckedBackend, Outcome])[]): readonly Finding[] {
  const { error, warning } = findingsOf('gpu');
  const lacking = outcomes.some(([, { isGpu }]) => isGpu === true) ? warning : error;
  return outcomes.flatMap(([backend, { device, isGpu, results, failure }]) => {
    const fix = FIXES[backend];
    if (device === undefined) return [lacking(`${backend} cannot be used: ${failure}`, fix)];
    return [
      ...(isGpu === false ? [lacking(`${backend} computes on ${device}, which is no GPU.`, fix)] : []),
      ...(Object.entries(results) as [Workload, Measured | string][]).map(([workload, result]) =>
        judged({ backend, device, workload }, result, cpu.results[workload] ?? cpu.failure ?? 'it has no result'),
      ),
      ...(failure === undefined ? [] : [error(`${backend} has stopped: ${failure}`, fix)]),
    ];
  });
}

function judged(
  what: { readonly backend: CheckedBackend; readonly device: string; readonly workload: Workload },
  result: Measured | string,
  cpu: Measured | string,
): Finding {
  const { ok, error } = findingsOf('gpu');
  const { backend, device, workload } = what;
  const title = `${backend} on ${device}, ${workload}`;
  if (typeof result === 'string') return error(`${title}: ${result}`, FIXES[backend]);
  if (typeof cpu === 'string') return error(`${title} cannot be compared with the CPU: ${cpu}`, FIXES.onnxruntime);
  const distance = relativeError(result.values, cpu.values);
  const { tokensPerSecond } = result;
  const text = `${title}: ${tokensPerSecond.toFixed(1)} tokens/s (CPU: ${cpu.tokensPerSecond.toFixed(1)}), relative error ${distance.toExponential(1)}.`;
  return {
    ...(distance <= TOLERANCES[workload]
      ? ok(text)
      : error(`${text} The limit is ${TOLERANCES[workload]}.`, FIXES[backend])),
    measured: { ...what, tokensPerSecond, cpuTokensPerSecond: cpu.tokensPerSecond, relativeError: distance },
  };
}
