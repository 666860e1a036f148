import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import type { Dataset } from '../../../../../src/ml/data/dataset.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../../src/ml/data/files/limits.ts';
import { scalingOf, splitRows } from '../../../../../src/ml/data/split.ts';
import { prepareData } from '../../../../../src/ml/data/tables.ts';
import { DIGITS, featuresOf, SPAMBASE } from '../../learning/fleet.ts';

/** Random numbers from 0 to 1 (Park and Miller). The digests below depend on them. */
function numbers(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}

const next = numbers(7);
const MADE = [
  'x,b,c,kind',
  ...Array.from({ length: 500 }, (_, i) =>
    [(next() * 100).toFixed(3), Math.floor(next() * 1e9), `${(next() * 10).toFixed(2)}e-3`, i % 4].join(','),
  ),
].join('\r\n');

/** Digest of rows, labels and scaling. */
function digestOf(table: Dataset): string {
  const { offset, factor } = scalingOf(table, splitRows(table.rows, { seed: 42, testRows: 100 }).train, undefined);
  const hash = createHash('sha256');
  for (const part of [featuresOf(table), table.labels, offset, factor]) hash.update(part);
  return hash.digest('hex');
}

describe('tables of numbers give exactly the same result as in release 0.1.0', () => {
  it.each<[string, Uint8Array, number, string]>([
    ['digits', DIGITS, 10, '4d898d2205fc5610a659325d5874e5a33a407dc6daa9248ab29db6c4f14b4d44'],
    ['spambase', SPAMBASE, 2, '3d972efed340471e2ea3ce1a728e7dffc3d808dd17c59d587101c0516c63022e'],
    ['one with a header', Buffer.from(MADE), 4, '8d98511c8e5966da8ba1eb64fa15011bd3f79cbc0d16d9963648ba3254d9a9a3'],
  ])('%s', async (name, bytes, classes, digest) => {
    const source = name === 'one with a header' ? { configMap: { name: 'c' } } : { builtin: name };
    // In release 0.1.0 the API server set `label` to `last` by default.
    for (const label of [undefined, 'last']) {
      const { data } = TrainingSpec.parse({ data: { source, classes, label } });
      const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
      const { shared } = await prepareData({ model: { spec: { data } }, data: bytes }, context);
      expect(digestOf(shared)).toBe(digest);
    }
  });
});
