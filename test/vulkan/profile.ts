import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadAddon, type NativeSession } from '../../src/ml/graph/onnxruntime/addon.ts';

interface ProfileEvent {
  readonly args: {
    readonly provider?: string;
    readonly op_name: string;
    readonly output_type_shape: { float?: number[] }[];
  };
}

/** The operators with which the CPU has computed more than one float, in the sessions that `work` loads and disposes. */
export async function cpuOperatorsIn(folder: string, work: () => Promise<unknown>): Promise<string[]> {
  const { binding } = loadAddon();
  const Real = binding.InferenceSession;
  const events: ProfileEvent[] = [];
  let count = 0;
  function Profiled(): NativeSession {
    const real = new Real() as NativeSession & { endProfiling(): string };
    const profiling = { enableProfiling: true, profileFilePrefix: join(folder, `profile-${count++}`) };
    return {
      loadModel: (model, offset, length, options) =>
        real.loadModel(model, offset, length, { ...options, ...profiling }),
      run: (...given) => real.run(...given),
      dispose() {
        events.push(...JSON.parse(readFileSync(real.endProfiling(), 'utf8')));
        real.dispose();
      },
    };
  }
  Object.assign(binding, { InferenceSession: Profiled });
  await work().finally(() => Object.assign(binding, { InferenceSession: Real }));
  const onCpu = events.filter(
    ({ args }) =>
      args.provider === 'CPUExecutionProvider' &&
      args.output_type_shape.some(({ float }) => float?.some((side) => side > 1)),
  );
  return [...new Set(onCpu.map(({ args }) => args.op_name))].sort();
}
