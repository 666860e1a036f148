import type { NamedTensor } from '../../lib/codec/index.ts';
import { GraphBuilder } from '../../ml/graph/index.ts';
import {
  type DecoderModel,
  decoderNetwork,
  type LoadModelOptions,
  loadAdapterSession,
  loadDecoder,
} from '../../ml/pretrained/index.ts';
import type { Measured, Workload } from './compare.ts';
import { randomTensors } from './random-model.ts';

export const LORA = { rank: 8 };
/** The tokens after these are read one by one. They are fixed, since one different choice would change all later results. */
export const PROMPT_TOKENS = 8;
export const TOKENS = Array.from({ length: 24 }, (_, at) => 1 + ((at * at * 7 + at) % 251));

export const adapterOf = (model: DecoderModel): readonly NamedTensor[] =>
  randomTensors(model.forward(new GraphBuilder(), LORA).adapter, 0.5);

/** The first run compiles kernels, and is not timed. `run` calls `start` where the time begins. */
function timed(tokens: number, run: (start: () => void) => Float32Array): Measured {
  run(() => undefined);
  let since = performance.now();
  const values = run(() => {
    since = performance.now();
  });
  return { values, tokensPerSecond: (1000 * tokens) / (performance.now() - since) };
}

/** @throws PretrainedError, or the error of the executor */
export async function measure(workload: Workload, model: DecoderModel, options: LoadModelOptions): Promise<Measured> {
  using loaded = new DisposableStack();
  if (workload === 'LoRA') {
    const session = await loadAdapterSession(decoderNetwork(model, LORA), TOKENS.length, options);
    loaded.defer(() => session.dispose());
    const row = { tokens: Int32Array.from(TOKENS), predicted: Int32Array.from(TOKENS.keys()).slice(1) };
    const adapter = adapterOf(model);
    return timed(TOKENS.length, () => session.gradients([row], adapter).flat);
  }
  const adapter = workload === 'adapter' ? adapterOf(model) : undefined;
  const quantize = workload === 'int8' || workload === 'int4' ? workload : undefined;
  const decoder = await loadDecoder(model, { ...options, quantize, lora: adapter && LORA });
  loaded.defer(() => decoder.dispose());
  return timed(TOKENS.length - PROMPT_TOKENS, (start) => {
    const cache = loaded.adopt(decoder.newCache(), (one) => one.free());
    const read = (end: number) =>
      decoder.step([{ cache, adapter, tokens: TOKENS.slice(cache.length, end), logits: 1 }]);
    read(PROMPT_TOKENS - 1);
    start();
    return Float32Array.from(TOKENS.slice(PROMPT_TOKENS), (token, at) => {
      const [logits = new Float32Array()] = read(PROMPT_TOKENS + at);
      return (logits[token] ?? Number.NaN) - Math.log(logits.reduce((sum, x) => sum + Math.exp(x), 0));
    });
  });
}
