import { expect, test } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import { StageThread } from '../../../src/ml/inference/index.ts';
import type { StageCall } from '../../../src/ml/pipeline/index.ts';
import type { World } from '../../../src/validator/world.ts';
import { scratchFolder } from '../ml/graph/executors.ts';
import { loraSpec } from '../ml/learning/lora/engines.ts';
import { digits, eventually, Flock } from './flock.ts';
import { complete, start, textOf } from './staged-flock.ts';

const scratch = scratchFolder();

test('with split learning, validators train and certify an adapter, and no stage of a shard gets a token', async () => {
  await using flock = await Flock.make();
  const calls: { readonly stage: string; readonly driver: string; readonly call: StageCall }[] = [];
  const startStageThread: World['startStageThread'] = (options) => {
    const thread = new StageThread(options);
    const run = thread.run.bind(thread);
    thread.run = (command) => {
      if (command.kind === 'call') calls.push(command);
      return run(command);
    };
    return thread;
  };
  // At a higher rate, a proposal is far behind the voters by the time that they judge it.
  const learning = { waitMilliseconds: 200, batchSize: 2, optimizer: { learningRate: '0.0002' } };
  const changes = { learning, versions: { minimumVoters: 2, everyAge: 10 } };
  const spec = ModelSpec.parse({ ...loraSpec(changes), pipeline: { stages: 2, split: true } });
  const { statusOf } = await start(
    flock,
    scratch,
    [{ ...digits(), spec }],
    [
      [1, 3, 1],
      [3, 5, 2],
    ],
    { startStageThread },
  );
  const first = await eventually('a measurement', 120, async () => (await statusOf()).metrics?.loss);
  await eventually('a lower loss, and a version', 120, async () => {
    const { metrics, best } = await statusOf();
    return metrics.loss < first ? best : undefined;
  });
  expect(await textOf(await complete(flock, 'digits', { max_tokens: 3 }))).toEqual(expect.any(String));

  const shared = calls.filter(({ stage }) => /\/(1-3|3-5)$/.test(stage));
  expect(new Set(shared.map(({ driver }) => driver)).size).toBe(3);
  expect(shared.map(({ call }) => call.kind)).toEqual(expect.arrayContaining(['forward', 'backward', 'start']));
  expect(shared.filter(({ call }) => Object.values(call).some((value) => value instanceof Int32Array))).toEqual([]);

  // A validator stops, and saves its adapter, while a step waits for a stage without a holder.
  await flock.stop('flock-1');
  await eventually('a refusal', 60, async () => (await complete(flock, 'digits')).status === 503 || undefined);
  const [{ age, certified }, bird] = [await statusOf(), flock.birds.get('flock-0')!];
  await flock.stop('flock-0');
  await flock.stop('flock-2');
  await flock.start(bird);
  // The others may have certified a height that this validator had not reached.
  const origins = certified.age > age ? ['checkpoint', 'certified'] : ['checkpoint'];
  expect(origins).toContain(await eventually('the next start', 60, async () => (await statusOf())?.startedFrom));
  expect((await statusOf()).startedAtAge).toBeGreaterThanOrEqual(age);
});
