import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeAll, expect, it, vi } from 'vitest';
import { loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import { OverloadedError } from '../../../../src/ml/inference/errors.ts';
import { GenerationQueue } from '../../../../src/ml/inference/runners/generation-queue.ts';
import type { LoadedDecoder } from '../../../../src/ml/inference/runners/loaded-bases.ts';
import type { CompletionPiece, QueueState } from '../../../../src/ml/inference/types.ts';
import { loadDecoder, openCheckpoint, openDecoder, type Sampling } from '../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../graph/executors.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

const scratch = scratchFolder();
const tokensOf = (length: number, stride = 7) => Array.from({ length }, (_, at) => 5 + ((stride * at) % 97));
let base: LoadedDecoder;

beforeAll(async () => {
  const model = await openDecoder(await openCheckpoint(tinyFolder('llama')));
  const session = await loadDecoder(model, { executor: loadOnnxRuntime(1), cache: scratch, memoryLimit: 2 ** 30 });
  base = { kind: 'decoder', model: { ...model, endTokens: [] }, session };
  return () => session.dispose();
});

afterEach(() => void vi.restoreAllMocks());

function setUp(cacheTokens = 4096, freeTokens = cacheTokens) {
  const states: QueueState[] = [];
  const queue = new GenerationQueue({
    cacheBytes: () => ({
      most: cacheTokens * base.session.cacheBytesPerToken,
      now: freeTokens * base.session.cacheBytesPerToken,
    }),
    now: () => 0,
    wake: () => undefined,
    onState: (state) => states.push(state),
  });
  const add = async (tokens: number[], sampling: Partial<Sampling>) => {
    const pieces: CompletionPiece[] = [];
    const last = await queue.add(base, {
      adapter: undefined,
      scope: { weights: 0, salt: undefined },
      request: { prompt: { tokens }, sampling: { temperature: 0, seed: 0, ...sampling } },
      signal: new AbortController().signal,
      onPiece: (piece) => pieces.push(piece),
    });
    return { ...last, text: [...pieces, last].map(({ text }) => text).join('') };
  };
  const run = async () => {
    for (; queue.hasWork; await nextTurn()) queue.step();
  };
  const complete = async (prompts: number[][], sampling: Partial<Sampling>) =>
    (await Promise.all([Promise.all(prompts.map((prompt) => add(prompt, sampling))), run()]))[0];
  return { complete, states };
}

/** Each in a queue of its own. */
const textsAlone = (prompts: number[][], sampling: Partial<Sampling>) =>
  Promise.all(prompts.map(async (prompt) => (await setUp().complete([prompt], sampling))[0]!.text));

it('gives the same greedy tokens in a batch and after cached prefixes as alone', async () => {
  const first = [tokensOf(70), tokensOf(70), tokensOf(9, 3)];
  const second = [tokensOf(90), [...tokensOf(37), ...tokensOf(50, 11)]];
  const sampling = { maxTokens: 12 };
  const { complete } = setUp();
  const answers = [...(await complete(first, sampling)), ...(await complete(second, sampling))];
  expect(answers.map(({ cachedTokens }) => cachedTokens)).toEqual([0, 69, 0, 70, 37]);
  expect(answers.map(({ text }) => text)).toEqual(await textsAlone([...first, ...second], sampling));
  expect(new Set(answers.map(({ text }) => text)).size).toBe(4);
});

it('gives the same tokens after a preemption, and reports the wait', async () => {
  const prompts = [tokensOf(90), tokensOf(90, 3)];
  const sampling = { maxTokens: 45, temperature: 1 };
  const { complete, states } = setUp(256);
  expect((await complete(prompts, sampling)).map(({ text }) => text)).toEqual(await textsAlone(prompts, sampling));
  expect(states.map(({ waiting }) => waiting).join('')).toMatch(/^0+1+0+$/);
  expect([Math.max(...states.map(({ cacheUsage }) => cacheUsage)), states.at(-1)?.cacheUsage]).toEqual([1, 0]);
});

it('checks drafts in fewer steps, and chooses the same tokens as without them', async () => {
  // With only two likely tokens, the text repeats itself, though not always.
  const sampling = { maxTokens: 60, temperature: 1, logitBias: { 40: 50, 41: 49 } };
  const [drafting, batching] = [setUp(), setUp()];
  const step = vi.spyOn(base.session, 'step');
  const [drafted] = await drafting.complete([[9]], sampling);
  const sizes = step.mock.calls.map(([[piece]]) => piece!.tokens.length);
  expect(drafted).toEqual((await batching.complete([[9], [9]], sampling))[0]);
  expect(sizes.length).toBeLessThan(60);
  expect(sizes.reduce((sum, size) => sum + size)).toBeGreaterThan(60);
});

it('scores each token of a prompt, also if it is cached', async () => {
  const { complete } = setUp();
  const prompt = tokensOf(40);
  await complete([prompt], { maxTokens: 1 });
  const [scored] = await complete([prompt], { maxTokens: 1, logprobs: 1, scoresPrompt: true });
  const [last] = await complete([prompt.slice(0, -1)], {
    maxTokens: 1,
    logprobs: 1,
    logitBias: { [prompt[39]!]: 100 },
  });
  expect(scored!.promptLogprobs).toHaveLength(40);
  expect(scored!.promptLogprobs![39]!.logprob).toBeCloseTo(last!.logprobs![0]!.logprob!, 3);
});

it('refuses a request that can never have the memory', async () => {
  await expect(setUp(30).complete([tokensOf(17)], { maxTokens: 14 })).rejects.toThrow(
    'this validator has memory for 30',
  );
});

it('asks to try again while the memory is taken by something else', async () => {
  await expect(setUp(256, 30).complete([tokensOf(17)], { maxTokens: 14 })).rejects.toThrow(OverloadedError);
});

it('counts the memory of a shared prompt once', async () => {
  const step = vi.spyOn(base.session, 'step');
  await setUp(640).complete(Array(4).fill(tokensOf(193)), { maxTokens: 8 });
  expect(Math.max(...step.mock.calls.map(([pieces]) => pieces.length))).toBe(4);
});

it('keeps nothing of a step that has failed, and goes on', async () => {
  const { complete } = setUp();
  const { step } = base.session;
  vi.spyOn(base.session, 'step').mockImplementationOnce((pieces) => {
    step(pieces);
    throw new Error('out of memory');
  });
  await expect(complete([tokensOf(40)], { maxTokens: 1 })).rejects.toThrow('out of memory');
  expect(await complete([tokensOf(40)], { maxTokens: 1 })).toMatchObject([{ cachedTokens: 0, finishReason: 'length' }]);
});
