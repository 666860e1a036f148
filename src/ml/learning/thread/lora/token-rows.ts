/**
 * Token sequences as rows of an ordinary table, so that they are split, sampled and spilled to disk like any data. A token is stored as
 * its id plus 1, negated if it counts in the loss of a language model. Zeros fill the row.
 */
import type { TokenSequence } from '../../../pretrained/index.ts';

export function writeTokens(row: Float32Array | Uint8Array, { tokens, predicted }: TokenSequence): void {
  row.fill(0);
  row.set(tokens.map((token) => token + 1));
  for (const at of predicted) row[at] = -(row[at] as number);
}

export function readTokens(row: Float32Array): TokenSequence {
  const end = row.indexOf(0);
  const stored = end < 0 ? row : row.subarray(0, end);
  return {
    tokens: Int32Array.from(stored, (value) => Math.abs(value) - 1),
    predicted: Int32Array.from(stored.keys()).filter((at) => (stored[at] as number) < 0),
  };
}

/** The number of tokens in these rows together. */
export function countTokens(rows: Float32Array): number {
  let tokens = 0;
  for (const value of rows) if (value !== 0) tokens++;
  return tokens;
}
