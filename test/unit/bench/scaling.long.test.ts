import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { specOf } from '../../../bench/models/language-task.ts';
import { modelOf } from '../../../bench/models/stage.ts';
import { TASK_PRICES } from '../../../bench/scaling/prices.ts';
import { fieldsOf, RUNS, type Run } from '../../../bench/scaling/runs.ts';
import { type SimulationOptions, simulate } from '../../../bench/scaling/simulate.ts';
import { jsonLines, modelFolder, TEXTS } from '../ml/learning/lora/engines.ts';
import { folder } from '../validator/fixtures.ts';

const TUNING = { rate: 0.002, momentum: 0.85, batchSize: 2, localSteps: 1, everyAge: 8 };

async function untilAge(age: number, name: string, changes: Partial<SimulationOptions> = {}) {
  const run = RUNS[name] as Run;
  const claims = { base: modelFolder('llama'), data: await folder() };
  writeFileSync(join(claims.data, 'train.jsonl'), jsonLines(TEXTS));
  const { learning, ...others } = fieldsOf(run, TUNING);
  return simulate({
    ...run,
    task: { claims, adapterOf: () => [] },
    prices: { ...TASK_PRICES.code, step: 100 },
    model: modelOf({ ...specOf(learning), ...others }) as SimulationOptions['model'],
    cache: await folder(),
    isOver: (certified) => certified.age >= age,
    maxSeconds: 30,
    ...changes,
  });
}

it.each(['common-4', 'gossip-4'])('%s gives the same time and weights twice', async (run) => {
  const first = await untilAge(16, run);
  expect(first).toMatchObject({ age: 16 });
  expect(first?.best.some(({ name, data }) => name.includes('lora_B') && data.some((weight) => weight !== 0))).toBe(
    true,
  );
  expect(await untilAge(16, run)).toEqual(first);
});

it('charges each step its price', async () => {
  const { seconds = 0, shares } = (await untilAge(16, 'gossip-2')) ?? {};
  expect(seconds).toBeGreaterThan(16 * 0.1);
  expect(seconds * (shares?.training ?? 0)).toBeLessThan(19 * 0.1);
  expect(shares?.training).toBeGreaterThan(0.7);
});

it('gives no figure if nothing is certified in time', async () => {
  expect(await untilAge(16, 'gossip-2', { maxSeconds: 0.5 })).toBeUndefined();
});
