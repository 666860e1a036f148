import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { LayerRange } from '../../../../src/api/index.ts';
import { type Executor, GraphBuilder, loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import {
  DECODER_FAMILIES,
  loadStepper,
  openCheckpoint,
  openDecoder,
  type SequenceCache,
} from '../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../graph/executors.ts';

const cache = scratchFolder();
const paged = loadOnnxRuntime(1);
const serial: Executor = { ...paged, canPage: () => false };
const tokensOf = (seed: number, length: number) => Array.from({ length }, (_, at) => 5 + ((seed * (at + 1) ** 2) % 97));

function expectClose(actual: Float32Array, expected: Float32Array): void {
  expect(actual.length).toBe(expected.length);
  expect(actual.reduce((most, value, at) => Math.max(most, Math.abs(value - expected[at]!)), 0)).toBeLessThan(1e-4);
}

async function open(family: string, executor: Executor) {
  const model = await openDecoder(await openCheckpoint(join(import.meta.dirname, 'models', family)));
  const load = async (more: { layers?: LayerRange; quantize?: 'int8' | 'int4' } = {}) => {
    const options = { executor, cache, memoryLimit: 2 ** 32, layers: { from: 0, to: model.layers }, ...more };
    const stepper = await loadStepper(model.network, options);
    onTestFinished(stepper.dispose);
    return stepper;
  };
  const g = new GraphBuilder();
  const { hidden, logits } = model.forward(g);
  const whole = await executor.load(g.build({ logits: logits(hidden) }), { cache });
  onTestFinished(whole.dispose);
  /** The logits of the last tokens, by the graph that has no cache. */
  const expected = (tokens: readonly number[], count: number) =>
    whole.run(model.feeds([Int32Array.from(tokens)])).logits!.data.subarray((tokens.length - count) * model.vocabulary);
  return { model, load, expected };
}

describe.each([
  ['paged', paged, DECODER_FAMILIES],
  ['serial', serial, ['mistral']],
])('a %s step', (_, executor, families) => {
  it.each(families)('of %s has the logits of each sequence alone, after forks and cuts too', async (family) => {
    const { load, expected } = await open(family, executor);
    const stepper = await load();
    const history = new Map<SequenceCache, number[]>();
    const step = (...all: [cache: SequenceCache, tokens: number[], logits: number][]) => {
      for (const [cache, tokens] of all)
        history.set(cache, [...(history.get(cache) ?? []).slice(0, cache.length), ...tokens]);
      const results = stepper.step(all.map(([cache, tokens, logits]) => ({ cache, tokens, logits })));
      for (const [at, [cache, , logits]] of all.entries()) {
        expectClose(results[at]!, expected(history.get(cache)!, logits));
        expect(cache.bytes).toBeLessThanOrEqual(stepper.cacheBytes(history.get(cache)!.length));
      }
    };
    const [a, b] = [stepper.newCache(), stepper.newCache()];
    step([a, tokensOf(1, 31), 0]);
    step([b, [9], 1], [a, tokensOf(2, 45), 45]);
    const c = a.fork(40);
    history.set(c, history.get(a)!);
    step([c, tokensOf(3, 5), 3], [b, tokensOf(4, 31), 0], [a, [7], 1]);
    step([a, tokensOf(5, 4), 4]);
    a.truncate(20);
    step([a, [8, 9], 2], [b, [6], 1]);
    a.free();
    step([c, [9], 1]);
    step([stepper.newCache(), [9], 1]);
    step([b, [7], 1], [c, [8], 1]);
  });

  it('passes hidden states from stage to stage', async () => {
    const { model, load, expected } = await open('gemma3_text', executor);
    const prompts = [tokensOf(1, 35), tokensOf(2, 3)];
    let rows: Float32Array[] = [];
    for (const layers of [
      { from: 0, to: 1 },
      { from: 1, to: model.layers },
    ]) {
      const stage = await load({ layers });
      rows = stage.step(
        prompts.map((tokens, at) => ({ cache: stage.newCache(), tokens, hidden: rows[at], logits: 2 })),
      );
    }
    for (const [at, prompt] of prompts.entries()) expectClose(rows[at]!, expected(prompt, 2));
  });
});

it.each(['int8', 'int4'] as const)(
  'quantizes a sequence to %s without regard to the others in its step',
  async (quantize) => {
    const stepper = await (await open('llama', paged)).load({ quantize });
    const piece = (seed: number, logits = 9) => ({ cache: stepper.newCache(), tokens: tokensOf(seed, 9), logits });
    expectClose(stepper.step([piece(2), piece(1)])[1]!, stepper.step([piece(1)])[0]!);
    expect(stepper.step([piece(1, 0)])[0]).toHaveLength(0);
  },
);

it('keeps the cache of a quantized model in half the memory, and continues from it as from the tokens', async () => {
  const { load } = await open('llama', paged);
  const [plain, quantized] = [await load(), await load({ quantize: 'int8' })];
  expect(quantized.cacheBytes(64)).toBe(plain.cacheBytes(64) / 2);
  const tokens = tokensOf(1, 70);
  const logitsOf = (stepper: typeof plain, ...pieces: number[][]) => {
    const cache = stepper.newCache();
    return pieces.map((piece) => stepper.step([{ cache, tokens: piece, logits: 1 }])[0]!).at(-1)!;
  };
  const exact = logitsOf(plain, tokens);
  const errorOf = (logits: Float32Array) => Math.hypot(...logits.map((logit, at) => logit - exact[at]!));
  const continued = logitsOf(quantized, tokens.slice(0, 40), tokens.slice(40, -1), tokens.slice(-1));
  expect(errorOf(continued)).toBeLessThan(1.5 * errorOf(logitsOf(quantized, tokens)));
});
