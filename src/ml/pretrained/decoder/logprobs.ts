import type { Elementary } from '../../../lib/base/index.ts';
import type { Tokenizer } from '../checkpoint/index.ts';
import type { ChosenToken, Logprob, TokenLogprob } from './types.ts';

/** OpenAI's value for a token that is all but impossible. JSON has no infinity. */
const MIN_LOGPROB = -9999;

/** Computes the natural logarithms of the probabilities of tokens. */
export class Logprobs {
  readonly #tokenizer: Pick<Tokenizer, 'bytesOf'>;
  readonly #alternatives: number;
  readonly #math: Elementary;

  constructor(tokenizer: Pick<Tokenizer, 'bytesOf'>, alternatives: number, math: Elementary) {
    this.#tokenizer = tokenizer;
    this.#alternatives = alternatives;
    this.#math = math;
  }

  /** Of the first token of a prompt, which nothing predicts. */
  unknown(token: number): TokenLogprob {
    return { ...this.#spelled(token), logprob: null, top: [] };
  }

  of(token: number, logits: Float32Array | ChosenToken): TokenLogprob {
    if ('token' in logits) return this.#given(logits);
    const { exp, log } = this.#math;
    const top = likeliest(logits, Math.max(1, this.#alternatives));
    const largest = logits[top[0] ?? 0] ?? 0;
    let sum = 0;
    for (let at = 0; at < logits.length; at++) sum += exp((logits[at] ?? 0) - largest);
    const scored = (id: number): Logprob => ({
      ...this.#spelled(id),
      logprob: Math.max(MIN_LOGPROB, (logits[id] ?? 0) - largest - log(sum)),
    });
    return { ...scored(token), top: top.slice(0, this.#alternatives).map(scored) };
  }

  #given({ token, logprob = MIN_LOGPROB, top = [] }: ChosenToken): TokenLogprob {
    const first = top.toSorted((a, b) => b[1] - a[1]).slice(0, this.#alternatives);
    return {
      ...this.#spelled(token),
      logprob,
      top: first.map(([id, own]) => ({ ...this.#spelled(id), logprob: own })),
    };
  }

  #spelled(id: number): Omit<Logprob, 'logprob'> {
    const bytes = this.#tokenizer.bytesOf(id);
    return { token: Buffer.from(bytes).toString(), bytes: [...bytes] };
  }
}

/** The likeliest first. */
function likeliest(logits: Float32Array, count: number): readonly number[] {
  const top: number[] = [];
  let least = Number.NEGATIVE_INFINITY;
  for (let token = 0; token < logits.length; token++) {
    const logit = logits[token] ?? 0;
    if (logit <= least) continue;
    top.splice(top.findLastIndex((other) => (logits[other] ?? 0) >= logit) + 1, 0, token);
    if (top.length > count) least = logits[top.pop() ?? 0] ?? 0;
  }
  return top;
}
