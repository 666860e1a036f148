/**
 * The effects of words are the weights of a ridge regression of the label on which words a text has. Unlike the mean label of each
 * word, that does not count words twice that come together. All operations are exactly rounded. Pure. See ADR 119.
 */
import { type Effects, effectCount, PRIOR_ROWS, roundedEffect, targetsOf } from '../codes/effects.ts';
import type { Labels } from '../dataset.ts';

/** How often each effect is improved. More sweeps hardly change the sums. */
const SWEEPS = 8;

export interface WordedRows {
  /** For each row, the indexes of its words. */
  readonly texts: readonly Uint16Array[];
  readonly labels: Labels;
  /** 0 for regression. */
  readonly classes: number;
}

/** The rows that have a word. */
interface Occurrences {
  readonly word: number;
  readonly rows: Int32Array;
}

/**
 * @param count number of words
 * @param order the words that get an effect, the most frequent first
 */
export function wordEffectsOf(rows: WordedRows, count: number, order: readonly number[]): Effects {
  const rowsOf = rowsOfWords(rows.texts, count);
  const words = order.map((word) => ({ word, rows: rowsOf(word) }));
  const wordsPerText = words.reduce((sum, one) => sum + one.rows.length, 0) / Math.max(1, rows.texts.length);
  // The errors of many words add up, so long texts need smaller effects.
  const penalty = Math.max(PRIOR_ROWS, wordsPerText);
  const targetOf = targetsOf(rows);
  return Array.from({ length: effectCount(rows.classes) }, (_, feature) => {
    const targets = Float64Array.from(rows.labels, (label) => targetOf(label, feature));
    return Array.from(ridge(words, targets, count, penalty), roundedEffect);
  });
}

/**
 * Coordinate descent: each word in turn takes what the others leave unexplained in its rows, compared with all rows.
 * @param residuals the targets. They are overwritten
 */
function ridge(words: readonly Occurrences[], residuals: Float64Array, count: number, penalty: number): Float64Array {
  const effects = new Float64Array(count);
  let total = residuals.reduce((sum, residual) => sum + residual, 0);
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    for (const { word, rows } of words) {
      if (rows.length === 0) continue;
      const share = rows.length / residuals.length;
      const effect = effects[word] as number;
      let sum = 0;
      for (let i = 0; i < rows.length; i++) sum += residuals[rows[i] as number] as number;
      const change = (sum - share * total - penalty * effect) / (rows.length * (1 - share) + penalty);
      for (let i = 0; i < rows.length; i++) (residuals[rows[i] as number] as number) -= change;
      total -= change * rows.length;
      effects[word] = effect + change;
    }
  }
  return effects;
}

/** The number of texts with each word. */
export function countsOfWords(texts: Iterable<Uint16Array>, count: number): Int32Array {
  const counts = new Int32Array(count);
  for (const text of texts) for (const word of text) (counts[word] as number)++;
  return counts;
}

function rowsOfWords(texts: readonly Uint16Array[], count: number): (word: number) => Int32Array {
  const starts = new Int32Array(count + 1);
  for (const [word, rows] of countsOfWords(texts, count).entries()) starts[word + 1] = (starts[word] as number) + rows;
  const next = starts.slice();
  const rows = new Int32Array(starts[count] as number);
  for (const [row, text] of texts.entries()) for (const word of text) rows[(next[word] as number)++] = row;
  return (word) => rows.subarray(starts[word], starts[word + 1]);
}
