import type { Sampling } from './types.ts';

/** Chooses the tokens of one completion. Penalties come first, then temperature, top-k and top-p, as in transformers. */
export class Sampler {
  readonly #sampling: Sampling;
  readonly #random: () => number;
  readonly #exp: (x: number) => number;
  readonly #counts = new Map<number, number>();

  /** @param random uniform in [0, 1) */
  constructor(sampling: Sampling, random: () => number, exp = Math.exp) {
    this.#sampling = sampling;
    this.#random = random;
    this.#exp = exp;
  }

  /** Overwrites `logits`. */
  choose(logits: Float32Array): number {
    const { temperature, frequencyPenalty = 0, presencePenalty = 0 } = this.#sampling;
    for (const [token, count] of this.#counts)
      logits[token] = (logits[token] ?? 0) - count * frequencyPenalty - presencePenalty;
    let best = 0;
    for (let token = 1; token < logits.length; token++) if ((logits[token] ?? 0) > (logits[best] ?? 0)) best = token;
    const token = temperature === 0 ? best : (this.#draw(logits, logits[best] ?? 0) ?? best);
    this.#counts.set(token, (this.#counts.get(token) ?? 0) + 1);
    return token;
  }

  #draw(weights: Float32Array, largest: number): number | undefined {
    const { temperature, topK = 0, topP = 1 } = this.#sampling;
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
    let rest = this.#random() * sumOf(tokens, weights);
    return tokens.find((token) => {
      rest -= weights[token] ?? 0;
      return rest < 0;
    });
  }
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
