import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { countTokens } from '../../../../../src/ml/learning/thread/lora/token-rows.ts';
import { TrainingRows } from '../../../../../src/ml/learning/thread/training-rows.ts';
import { jsonLines, loraEngine } from './engines.ts';

const ROWS = Array.from({ length: 200 }, (_, row) => ({ text: `${row}${' owl'.repeat(row % 2 === 0 ? 1 : 8)}` }));

/** For the first steps of one of two validators, whether its row was one of the long ones. */
async function longSteps(index: number, inRounds: boolean): Promise<boolean[]> {
  const cache = mkdtempSync(join(tmpdir(), 'matched-rows-'));
  onTestFinished(() => rmSync(cache, { recursive: true, force: true }));
  const options = { data: jsonLines(ROWS), partition: { index, of: 2 } };
  const engine = await loraEngine(
    'llama',
    cache,
    { learning: { ...(inRounds && { commonRounds: {} }), localSteps: 1 } },
    options,
  );
  onTestFinished(() => engine.dispose());
  using next = vi.spyOn(TrainingRows.prototype, 'next');
  const lengths = Array.from({ length: 12 }, () => {
    engine.update();
    return countTokens(next.mock.results.at(-1)!.value.features);
  });
  return lengths.map((length) => 2 * length > Math.min(...lengths) + Math.max(...lengths));
}

it.each([
  [true, 0, 2],
  [false, 3, 12],
])('in common rounds: %s, a long row meets a short one in %d to %d of 12 steps', async (inRounds, least, most) => {
  const [ours, theirs] = [await longSteps(0, inRounds), await longSteps(1, inRounds)];
  const unequal = ours.filter((isLong, step) => isLong !== theirs[step]).length;
  expect(unequal).toBeGreaterThanOrEqual(least);
  expect(unequal).toBeLessThanOrEqual(most);
});
