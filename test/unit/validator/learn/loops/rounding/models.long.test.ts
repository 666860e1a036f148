import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { NetworkTask } from '../../../../../../bench/learning/networks.ts';
import { modelOf as networkOf, runOf } from '../../../../../../bench/learning/processes/runs.ts';
import { Fleet } from '../../../../../../bench/learning/simulator.ts';
import { TASKS } from '../../../../../../bench/learning/tasks.ts';
import { specOf } from '../../../../../../bench/models/language-task.ts';
import { modelOf } from '../../../../../../bench/models/stage.ts';
import { TASK_PRICES } from '../../../../../../bench/scaling/prices.ts';
import { fieldsOf, RUNS } from '../../../../../../bench/scaling/runs.ts';
import { type SimulationOptions, simulate } from '../../../../../../bench/scaling/simulate.ts';
import { loadTrainer } from '../../../../../../bench/scaling/trainer.ts';
import { Participant } from '../../../../../../src/ml/learning/exchange/participant.ts';
import { jsonLines, modelFolder, TEXTS } from '../../../../ml/learning/lora/engines.ts';
import { folder } from '../../../fixtures.ts';
import { Bowl } from './bowl.ts';
import { optionsOf } from './loops.ts';

it.each(['iid', 'byLabel'] as const)(
  'gossip after each small step learns the digits, divided %s',
  async (partition) => {
    const task = await NetworkTask.load(networkOf(runOf('digits/mlp/iid')).spec, TASKS.digits.read());
    const accuracyWith = async (bits: number): Promise<number> => {
      const training = { learningRate: 0.01, momentum: 0, localSteps: 1, seed: 2, partition };
      const { trainees, start, error } = await task.trainees(4, training);
      const fleet = new Fleet({ learning: { compression: { bits } }, trainees, start, seed: 2, partition });
      await fleet.run(1000);
      fleet.stop();
      return 1 - error(fleet.peers[0]!.participant.average);
    };
    const [exact, rounded] = [await accuracyWith(32), await accuracyWith(8)];
    console.info(`digits, ${partition}: ${exact.toFixed(3)} with 32 bits, ${rounded.toFixed(3)} with 8`);
    expect(rounded).toBeGreaterThan(Math.max(0.85, exact - 0.015));
  },
);

it('LoRA learns at a rate of 0.0002', async () => {
  const run = RUNS['gossip-4']!;
  const task = { claims: { base: modelFolder('llama'), data: await folder() }, adapterOf: () => [] };
  writeFileSync(join(task.claims.data, 'train.jsonl'), jsonLines(TEXTS));
  const { learning, ...others } = fieldsOf(run, {
    rate: 2e-4,
    momentum: 0.85,
    batchSize: 2,
    localSteps: 1,
    everyAge: 100,
  });
  const [cache, prices] = [await folder(), { ...TASK_PRICES.code, step: 100 }];
  const fallWith = async (bits: number): Promise<number> => {
    const model = modelOf({
      ...specOf({ ...learning, compression: { bits } }),
      ...others,
    }) as SimulationOptions['model'];
    const last = await simulate({
      ...run,
      task,
      prices,
      model,
      cache,
      isOver: ({ age }) => age >= 300,
      maxSeconds: 200,
    });
    using trainer = await loadTrainer(task, model, { index: 0, of: 1 }, cache);
    return trainer.engine.evaluate().loss - trainer.engine.evaluate({ age: 300, tensors: last!.best }).loss;
  };
  const [exact, rounded] = [await fallWith(32), await fallWith(8)];
  console.info(`LoRA: the loss falls by ${exact.toFixed(3)} with 32 bits, and by ${rounded.toFixed(3)} with 8`);
  expect(rounded / exact).toBeCloseTo(1, 1);
});

it('a model that is too large for floats gets one warning, and none once it is sent in parts', () => {
  const bowl = new Bowl({ seed: 1, rate: 0.1, scales: [1], outlier: 1e4 }, 2 ** 24);
  const sendTwice = (compression: object) => {
    const warnings: string[] = [];
    const participant = new Participant({
      ...optionsOf(bowl, 0, { compression }),
      warn: (text) => warnings.push(text),
    });
    participant.message();
    return { mebibytes: Math.round(participant.message()!.length / 2 ** 20), warnings };
  };
  expect(sendTwice({})).toEqual({
    mebibytes: 16,
    warnings: [expect.stringContaining('learning.compression.partitions')],
  });
  expect(sendTwice({ partitions: 2 })).toEqual({ mebibytes: 32, warnings: [] });
});
