import { pino } from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import { PretrainedCache, pipelineEngine } from '../../../../src/ml/inference/index.ts';
import type { Driver } from '../../../../src/ml/pipeline/index.ts';
import { ManualClock } from '../../network/chunks/manual-clock.ts';
import { scratchFolder } from '../graph/executors.ts';
import { Staged } from '../pipeline/holders.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

const scratch = scratchFolder();
const use = { base: { cid: 'llama', folder: tinyFolder('llama'), cache: scratch }, output: 'text' } as const;
const cache = new PretrainedCache({ clock: systemClock, log: pino({ enabled: false }) });
let staged: Staged;

beforeAll(async () => {
  staged = await Staged.load({ use, cuts: [0, 1, 2], executor: async () => loadOnnxRuntime(1) });
});
afterAll(() => cache.close());

/** Asks for two turns, and for the second again with another salt. */
async function expectReuse(driver: Driver): Promise<void> {
  const predictor = pipelineEngine(cache, () => driver).predictor({ ...use, pipeline: 'model' });
  const ask = async (length: number, cacheSalt?: string) => {
    const texts: string[] = [];
    const prompt = { tokens: Array.from({ length }, (_, at) => 5 + ((7 * at) % 97)) };
    const request = { prompt, cacheSalt, sampling: { temperature: 0, seed: 0, maxTokens: 8 } };
    const { text, cachedTokens } = await predictor.generate(request, (piece) => texts.push(piece.text), {});
    return { text: texts.join('') + text, cachedTokens };
  };
  const answers = [await ask(70), await ask(150), await ask(150, 'other')];
  predictor.unload();
  expect(answers.map(({ cachedTokens }) => cachedTokens)).toEqual([0, 70, 0]);
  expect(answers[1]!.text).toBe(answers[2]!.text);
}

it('reuses a prefix in the stages, and frees it with its version', async () => {
  await expectReuse(staged.driver(new ManualClock()));
  expect(cache.keptSequences.bytes).toBeGreaterThan(0);
  cache.trim();
  expect(cache.keptSequences.bytes).toBe(0);
  const lastCalls = new Map(staged.calls.map(({ request }) => [request.session, request.call]));
  expect([...lastCalls.values()]).toEqual(Array(6).fill({ kind: 'end' }));
});
