import { BadInputError } from '../../data/index.ts';
import type { Sampling } from './types.ts';

/** Chooses the tokens of one completion. Biases and penalties come first, then temperature, top-k, top-p and min-p, as in transformers. */
export class Sampler {
  readonly #sampling: Sampling;
  readonly #random: () => number;
  readonly #exp: (x: number) => number;
  readonly #counts = new Map<number, number>();
  /** The tokens of prompt and completion, if there is a repetition penalty. */
  readonly #seen: Set<number> | undefined;

  /** @param random uniform in [0, 1) */
  constructor(sampling: Sampling, random: () => number, exp = Math.exp, prompt: readonly number[] = []) {
    this.#sampling = sampling;
    this.#random = random;
    this.#exp = exp;
    this.#seen = (sampling.repetitionPenalty ?? 1) === 1 ? undefined : new Set(prompt);
  }

  /**
   * Overwrites `logits`.
   * @param mask has a bit for each token that may be chosen
   * @throws BadInputError if there is none
   */
  choose(logits: Float32Array, mask?: Int32Array): number {
    const { temperature } = this.#sampling;
    this.#adjust(logits);
    if (mask !== undefined) applyMask(logits, mask);
    let best = 0;
    for (let token = 1; token < logits.length; token++) if ((logits[token] ?? 0) > (logits[best] ?? 0)) best = token;
    const token = temperature === 0 ? best : (this.#draw(logits, logits[best] ?? 0) ?? best);
    this.#counts.set(token, (this.#counts.get(token) ?? 0) + 1);
    this.#seen?.add(token);
    return token;
  }

  #adjust(logits: Float32Array): void {
    const { logitBias = {}, repetitionPenalty = 1, frequencyPenalty = 0, presencePenalty = 0 } = this.#sampling;
    for (const [token, bias] of Object.entries(logitBias)) logits[Number(token)] = (logits[Number(token)] ?? 0) + bias;
    for (const token of this.#seen ?? []) {
      const logit = logits[token] ?? 0;
      logits[token] = logit < 0 ? logit * repetitionPenalty : logit / repetitionPenalty;
    }
    for (const [token, count] of this.#counts)
      logits[token] = (logits[token] ?? 0) - count * frequencyPenalty - presencePenalty;
  }

  #draw(weights: Float32Array, largest: number): number | undefined {
    const { temperature, topK = 0, topP = 1, minP = 0 } = this.#sampling;
    let tokens: Int32Array = new Int32Array(weights.length);
    for (let token = 0; token < weights.length; token++) {
      tokens[token] = token;
      weights[token] = this.#exp(((weights[token] ?? 0) - largest) / temperature);
    }
    if (topK > 0) tokens = heaviest(tokens, weights, (count) => count >= topK);
    if (topP < 1) {
      const wanted = topP * sumOf(tokens, weights);
      tokens = heaviest(tokens, weights, (_, sum) => sum >= wanted);
    }
    // The likeliest token has the weight 1.
    if (minP > 0) tokens = tokens.filter((token) => (weights[token] ?? 0) >= minP);
    let rest = this.#random() * sumOf(tokens, weights);
    for (let at = 0; at < tokens.length; at++) {
      rest -= weights[tokens[at] ?? 0] ?? 0;
      if (rest < 0) return tokens[at];
    }
    return undefined;
  }
}

function applyMask(logits: Float32Array, mask: Int32Array): void {
  let hasChoice = false;
  for (let token = 0; token < logits.length; token++) {
    if (((mask[token >> 5] ?? 0) >>> (token & 31)) & 1) hasChoice = true;
    else logits[token] = Number.NEGATIVE_INFINITY;
  }
  if (!hasChoice)
    throw new BadInputError('The model has no token for a character that the schema requires. Change the schema.');
}

function sumOf(tokens: Int32Array, weights: Float32Array): number {
  let sum = 0;
  for (let at = 0; at < tokens.length; at++) sum += weights[tokens[at] ?? 0] ?? 0;
  return sum;
}

/** Takes the heaviest tokens, at least one, until they are enough. It is a heapsort in place that stops early. */
function heaviest(
  tokens: Int32Array,
  weights: Float32Array,
  isEnough: (count: number, sum: number) => boolean,
): Int32Array {
  let end = tokens.length;
  const weightAt = (at: number): number => weights[tokens[at] ?? 0] ?? 0;
  const swap = (a: number, b: number): void => {
    const token = tokens[a] ?? 0;
    tokens[a] = tokens[b] ?? 0;
    tokens[b] = token;
  };
  const sink = (from: number): void => {
    for (let at = from, child = 2 * at + 1; child < end; at = child, child = 2 * at + 1) {
      if (child + 1 < end && weightAt(child + 1) > weightAt(child)) child++;
      if (weightAt(child) <= weightAt(at)) return;
      swap(at, child);
    }
  };
  for (let at = end >> 1; at >= 0; at--) sink(at);
  let sum = 0;
  do {
    sum += weightAt(0);
    swap(0, --end);
    sink(0);
  } while (end > 0 && !isEnough(tokens.length - end, sum));
  return tokens.subarray(end);
}
