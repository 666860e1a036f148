/** How batches of an encoder and micro-batches go through the stages. */
import type { LayerRange } from '../../api/index.ts';
import type { NamedTensor } from '../../lib/codec/index.ts';
import type { StageSession } from './stage-session.ts';
import type { Activations, EncoderBatch, MicroBatch, StageCall, TrainingPass } from './types.ts';

export interface OpenStage {
  readonly layers: LayerRange;
  readonly session: Pick<StageSession, 'run' | 'end' | 'keep'>;
}

const NONE = new Float32Array();
const nothing = (): readonly StageCall[] => [];

export function joined<A extends Activations>(parts: readonly A[]): A {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const all = parts[0] instanceof Int32Array ? new Int32Array(length) : new Float32Array(length);
  parts.reduce((at, part) => {
    all.set(part, at);
    return at + part.length;
  }, 0);
  return all as A;
}

/** The tensors of these layers as one array. Adapters are ordered by layer. */
export function adapterOf(adapter: readonly NamedTensor[], { from, to }: LayerRange): Float32Array {
  const isInside = ({ name }: NamedTensor): boolean => {
    const layer = Number(/\.(\d+)\./.exec(name)?.[1]);
    return from <= layer && layer < to;
  };
  return joined(adapter.filter(isInside).map(({ data }) => data));
}

export async function encodeBatch(stages: readonly OpenStage[], batch: EncoderBatch, signal: AbortSignal) {
  const { lengths, widths } = batch;
  let { input } = batch;
  for (const [index, { session }] of stages.entries()) {
    const each = index === stages.length - 1 ? widths.output : Math.max(...lengths) * widths.hidden;
    const call: StageCall = { kind: 'encode', input, lengths };
    [input = NONE] = await session.run({ call, replay: nothing, lengths: [lengths.length * each] }, signal);
  }
  return input as Float32Array;
}

/**
 * Sends one micro-batch forward, and its gradients back. Holders change no weights, so a call can be repeated anywhere.
 * @param adapters for each stage
 * @returns the losses, and the gradient by each stage's adapter
 */
export async function trainBatch(
  stages: readonly OpenStage[],
  adapters: readonly Float32Array[],
  { sequences, tokens, picked, targets }: MicroBatch,
  { hiddenSize, isTraining }: Pick<TrainingPass, 'hiddenSize' | 'isTraining'>,
  signal: AbortSignal,
): Promise<{ readonly losses: Float32Array; readonly gradients: readonly Float32Array[] }> {
  const hidden = tokens.length * hiddenSize;
  const gradientLengths = (index: number) => [adapters[index]?.length ?? 0, ...(index === 0 ? [] : [hidden])];
  const forwards: { readonly session: OpenStage['session']; readonly call: StageCall }[] = [];
  let input: Activations = tokens;
  for (const [index, { session }] of stages.entries()) {
    const given = { isTraining, sequences, input, adapter: adapters[index] ?? NONE };
    if (index < stages.length - 1) {
      const call: StageCall = { kind: 'forward', ...given };
      [input = NONE] = await session.run({ call, replay: nothing, lengths: [hidden] }, signal);
      forwards.push({ session, call });
      continue;
    }
    const lengths = [picked.length, ...(isTraining ? gradientLengths(index) : [])];
    const call: StageCall = { kind: 'loss', ...given, picked, targets };
    const [losses = NONE, ...last] = await session.run({ call, replay: nothing, lengths }, signal);
    if (!isTraining) return { losses, gradients: [] };
    const results = [last];
    for (const [at, forward] of [...forwards.entries()].reverse()) {
      const back: StageCall = { kind: 'backward', input: results[0]?.[1] ?? NONE };
      const step = { call: back, replay: () => [forward.call], lengths: gradientLengths(at) };
      results.unshift([...(await forward.session.run(step, signal))]);
    }
    return { losses, gradients: results.map(([byAdapter = NONE]) => byAdapter) };
  }
  throw new RangeError('a pipeline has at least one stage');
}
