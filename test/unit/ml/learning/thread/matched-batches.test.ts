import { expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { allRows, Batches, type Dataset, type Examples } from '../../../../../src/ml/data/index.ts';
import { MatchedBatches } from '../../../../../src/ml/learning/thread/matched-batches.ts';

const UNSCALED = { offset: Float32Array.of(0), factor: Float32Array.of(1) };

const lengthOf = ({ features }: Examples): number => features.reduce((sum, length) => sum + length, 0);

/** The only cell of a row is its length, which is its number. */
function batchesOf(rows: number, batchSize: number, seed: number): Batches {
  const read = (wanted: Int32Array) => Float32Array.from(wanted);
  const table = { rows, columns: 1, labels: new Int32Array(rows), read } as unknown as Dataset;
  return new Batches(table, allRows(table), UNSCALED, batchSize, seeded(seed));
}

const stepsOf = (batches: Pick<MatchedBatches, 'next'>, count: number, from = 1): number[][] =>
  Array.from({ length: count }, (_, step) => [...batches.next(from + step).features]);

it.each([
  [600, 1],
  [601, 4],
  [3, 8],
  [700, 300],
])('keeps the batches of each epoch, with %d rows in batches of %d', (rows, batchSize) => {
  const [plain, matched] = [batchesOf(rows, batchSize, 1), new MatchedBatches(batchesOf(rows, batchSize, 1), lengthOf)];
  const steps = Math.max(1, Math.floor(rows / batchSize));
  for (const epoch of [0, 1])
    expect(stepsOf(matched, steps, 1 + epoch * steps).sort()).toEqual(stepsOf(plain, steps).sort());
});

it('gives validators rows of about the same length, also if one has missed rounds', () => {
  const [one, other] = [1, 2].map((seed) => new MatchedBatches(batchesOf(1000, 1, seed), lengthOf));
  stepsOf(one!, 100);
  stepsOf(other!, 70);
  const [ours, theirs] = [stepsOf(one!, 800, 101).flat(), stepsOf(other!, 800, 101).flat()];
  const meanGap = ours.reduce((sum, length, step) => sum + Math.abs(length - theirs[step]!), 0) / ours.length;
  // Two random rows differ by 333.
  expect(meanGap).toBeLessThan(60);
});
