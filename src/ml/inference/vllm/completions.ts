/** vLLM's /v1/completions, with token ids in both directions. */
import { z } from 'zod';
import type { ChosenToken } from '../../pretrained/index.ts';
import type { Sampled, SampleRequest } from '../types.ts';

/** vLLM refuses 0. This keeps only the likeliest token too. */
const MIN_TOP_P = 1e-6;

const tokenName = z.string().regex(/^token_id:\d{1,9}$/);
const idOf = (name: string): number => Number(name.slice('token_id:'.length));
const choice = z.object({
  token_ids: z.array(z.int().min(0)).nullish(),
  logprobs: z
    .object({
      tokens: z.array(tokenName),
      token_logprobs: z.array(z.number().nullable()),
      top_logprobs: z.array(z.record(tokenName, z.number()).nullable()),
    })
    .nullish(),
  finish_reason: z.string().nullish(),
});
const event = z.object({
  choices: z.array(choice).max(1),
  usage: z.object({ prompt_tokens_details: z.object({ cached_tokens: z.int().min(0) }).nullish() }).nullish(),
});

export function completionBody(request: SampleRequest, model: string, salt: string) {
  const { prompt, sampling, endTokens, grammar, hasSpecialTokens } = request;
  const hasLogprobs = sampling.logprobs !== undefined;
  return {
    model,
    prompt,
    stream: true,
    stream_options: { include_usage: true },
    max_tokens: Math.max(1, sampling.maxTokens),
    min_tokens: sampling.minTokens,
    temperature: sampling.temperature,
    top_p: Math.max(MIN_TOP_P, sampling.topP ?? 1),
    top_k: sampling.topK,
    min_p: sampling.minP,
    frequency_penalty: sampling.frequencyPenalty,
    presence_penalty: sampling.presencePenalty,
    repetition_penalty: sampling.repetitionPenalty,
    logit_bias: sampling.logitBias,
    seed: sampling.seed,
    ...(sampling.ignoresEnd === true ? { ignore_eos: true } : { stop_token_ids: endTokens }),
    cache_salt: salt,
    logprobs: sampling.logprobs,
    echo: hasLogprobs && sampling.scoresPrompt === true,
    // With return_token_ids, vLLM leaves out the log probabilities of the prompt.
    [hasLogprobs ? 'return_tokens_as_token_ids' : 'return_token_ids']: true,
    ...(grammar !== undefined && { structured_outputs: hasSpecialTokens ? asTag(grammar) : { grammar } }),
  };
}

/** vLLM hides all special tokens from a plain grammar, but not from one within a structural tag. */
const asTag = (grammar: string): object => ({
  structural_tag: JSON.stringify({ type: 'structural_tag', format: { type: 'grammar', grammar } }),
});

/** The last tokens wait for the usage, which follows them. @throws ZodError */
export async function* sampledIn(batches: AsyncIterable<readonly unknown[]>): AsyncGenerator<Sampled, undefined> {
  let tokens: ChosenToken[] = [];
  let isFinished = false;
  let cachedTokens: number | undefined;
  for await (const batch of batches) {
    for (const { choices, usage } of batch.map((one) => event.parse(one))) {
      tokens = tokens.concat(choices.flatMap(tokensOf));
      isFinished ||= choices.some(({ finish_reason }) => typeof finish_reason === 'string');
      cachedTokens ??= usage?.prompt_tokens_details?.cached_tokens;
    }
    if (!isFinished && tokens.length > 0) yield { tokens: tokens.splice(0) };
  }
  yield { tokens, cachedTokens };
}

function tokensOf({ token_ids, logprobs }: z.output<typeof choice>): readonly ChosenToken[] {
  if (!logprobs) return (token_ids ?? []).map((token) => ({ token }));
  return logprobs.tokens.map((name, at) => ({
    token: idOf(name),
    logprob: logprobs.token_logprobs[at] ?? undefined,
    top: Object.entries(logprobs.top_logprobs[at] ?? {}).map(([other, logprob]) => [idOf(other), logprob] as const),
  }));
}
