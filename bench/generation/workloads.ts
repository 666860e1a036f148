import { median, quantile } from '../figures.ts';
import { gapsOf, streamCompletion } from '../models/stream.ts';

export const CLIENTS = 8;
/** Greedy answers of small or random models repeat themselves, which would favour speculative decoding. */
const SAMPLING = { temperature: 0.8, top_k: 40, top_p: 0.95 };
/** Bans the special tokens of SmolLM2, so that all answers have their full length. */
const NO_END = Object.fromEntries(Array.from({ length: 17 }, (_, token) => [token, -100]));

/** Requests that are sent at the same time. */
export interface Workload {
  readonly prompts: readonly string[];
  /** Of each answer. */
  readonly tokens: number;
}

/** Each number takes five tokens. */
const counting = (from: number, length: number): string => Array.from({ length }, (_, at) => from + at).join(', ');
const story = (chapter: number): string => `${chapter}. Once upon a time, in a village by the sea,`;

/** The workloads of a run, in order. Only the next turn can reuse an earlier prompt. */
export const workloadsOf = (run: number) =>
  ({
    'one client': { prompts: [story(100 * run)], tokens: 96 },
    'eight clients': {
      prompts: Array.from({ length: CLIENTS }, (_, at) => story(10 * at + 100 * run + 1)),
      tokens: 64,
    },
    'prompt of 1000': { prompts: [counting(400 + run, 200)], tokens: 1 },
    'next turn': { prompts: [counting(400 + run, 204)], tokens: 1 },
  }) satisfies Record<string, Workload>;

/** In milliseconds. */
export interface Times {
  readonly total: number;
  /** The median of the clients. */
  readonly firstToken: number;
  /** The 99th percentile, or NaN for answers of one token. */
  readonly betweenTokens: number;
}

/** @throws if an answer is shorter than asked */
export async function measure(url: string, { prompts, tokens }: Workload, signal: AbortSignal): Promise<Times> {
  const start = performance.now();
  const answers = await Promise.all(
    prompts.map((prompt, seed) =>
      streamCompletion(url, { ...SAMPLING, prompt, seed, max_tokens: tokens, logit_bias: NO_END }, signal),
    ),
  );
  const end = performance.now();
  const short = answers.find(({ counted }) => counted !== tokens);
  if (short !== undefined) throw new Error(`${url} wrote ${short.counted} tokens instead of ${tokens}.`);
  return {
    total: end - start,
    firstToken: median(answers.map((answer) => (answer.tokens[0]?.at ?? end) - start)),
    betweenTokens: quantile(
      answers.flatMap((answer) => gapsOf(answer.tokens)),
      0.99,
    ),
  };
}
