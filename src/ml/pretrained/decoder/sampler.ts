import { mathOf } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Sampling } from './types.ts';

/** Logits are read once, for the maximum of each block of this size. Most blocks can then be skipped. */
const BLOCK = 64;

/** Chooses the tokens of one completion. Biases and penalties come first, then temperature, top-k, top-p and min-p, as in transformers. */
export class Sampler {
  readonly #sampling: Sampling;
  readonly #random: () => number;
  readonly #isExact: boolean;
  readonly #counts = new Map<number, number>();
  /** The tokens of prompt and completion, if there is a repetition penalty. */
  readonly #seen: Set<number> | undefined;

  /** @param random uniform in [0, 1) */
  constructor(sampling: Sampling, random: () => number, isExact = false, prompt: readonly number[] = []) {
    this.#sampling = sampling;
    this.#random = random;
    this.#isExact = isExact;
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
    const maxima = blockMaxima(logits);
    const block = BLOCK * likeliest(maxima);
    const best = block + likeliest(logits.subarray(block, block + BLOCK));
    const token = temperature === 0 ? best : (this.#draw(logits, logits[best] ?? 0, maxima) ?? best);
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

  #draw(weights: Float32Array, largest: number, maxima: Float32Array): number | undefined {
    const { temperature, topK = 0, topP = 1, minP = 0 } = this.#sampling;
    const { exp } = mathOf(this.#isExact);
    // Fewer candidates change the order of tokens with equal weights, and signed answers depend on it.
    const canSkip = !this.#isExact;
    let tokens = canSkip && topK > 0 ? candidatesOf(weights, maxima, topK) : allTokens(weights.length);
    for (let at = 0; at < tokens.length; at++) {
      const token = tokens[at] ?? 0;
      weights[token] = exp(((weights[token] ?? 0) - largest) / temperature);
    }
    if (topK > 0) tokens = heaviest(tokens, weights, (count) => count >= topK);
    if (topP < 1) {
      const total = sumOf(tokens, weights);
      const wanted = topP * total;
      // All lighter tokens together weigh less than what top-p leaves out.
      if (canSkip && topK <= 0) tokens = atLeast(weights, (total - wanted) / weights.length);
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

function likeliest(logits: Float32Array): number {
  let best = 0;
  for (let token = 1, largest = logits[0] ?? 0; token < logits.length; token++) {
    const logit = logits[token] ?? 0;
    if (!(logit > largest)) continue;
    best = token;
    largest = logit;
  }
  return best;
}

function blockMaxima(logits: Float32Array): Float32Array {
  const { length } = logits;
  const maxima = new Float32Array(Math.ceil(length / BLOCK));
  for (let start = 0; start < length; start += BLOCK) {
    const end = Math.min(start + BLOCK, length);
    let largest = logits[start] as number;
    for (let token = start + 1; token < end; token++) {
      const logit = logits[token] as number;
      if (logit > largest) largest = logit;
    }
    maxima[start / BLOCK] = largest;
  }
  return maxima;
}

/**
 * The `count` likeliest tokens, and usually a few more. For example, with a count of 2 and blocks whose maxima are 9, 3 and 7, at least
 * two tokens reach 7. So only logits from 7 upwards are candidates, and the second block need not be read.
 */
function candidatesOf(logits: Float32Array, maxima: Float32Array, count: number): Int32Array {
  const least = maxima.toSorted().at(-count) ?? Number.NEGATIVE_INFINITY;
  const tokens: number[] = [];
  for (const block of atLeast(maxima, least)) {
    const end = Math.min((block + 1) * BLOCK, logits.length);
    for (let token = block * BLOCK; token < end; token++) if ((logits[token] as number) >= least) tokens.push(token);
  }
  return Int32Array.from(tokens);
}

function allTokens(vocabulary: number): Int32Array {
  const tokens = new Int32Array(vocabulary);
  for (let token = 0; token < vocabulary; token++) tokens[token] = token;
  return tokens;
}

/** The tokens whose value is not below `least`. They are counted first, since allocating for all takes longer. */
function atLeast(values: Float32Array, least: number): Int32Array {
  let count = values.length;
  for (let token = 0; token < values.length; token++) if ((values[token] ?? 0) < least) count--;
  const tokens = new Int32Array(count);
  for (let token = 0, at = 0; at < count; token++) if (!((values[token] ?? 0) < least)) tokens[at++] = token;
  return tokens;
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
