import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import { StageThread } from '../../../src/ml/inference/index.ts';
import type { StageCall } from '../../../src/ml/pipeline/index.ts';
import type { CharterModel, Placement } from '../../../src/network/membership/index.ts';
import type { World } from '../../../src/validator/world.ts';
import { scratchFolder } from '../ml/graph/executors.ts';
import { jsonLines, loraSpec, TEXTS } from '../ml/learning/lora/engines.ts';
import { deepLlama } from '../ml/pipeline/deep-model.ts';
import { digits, eventually, Flock } from './flock.ts';

const scratch = scratchFolder();

/** Three validators with the files of a model of six layers. The test places the stages, as the operator does. */
async function start(
  flock: Flock,
  models: readonly CharterModel[],
  stages: readonly (readonly [number, number, ...number[]])[],
  world: Partial<World> = {},
) {
  const deep = await deepLlama(scratch);
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  for (const { folder } of birds) {
    await cp(deep, path.join(folder, 'mounts/claim/models'), { recursive: true });
    await mkdir(path.join(folder, 'mounts/claim/data'));
    await writeFile(path.join(folder, 'mounts/claim/data/rows.jsonl'), jsonLines(TEXTS));
  }
  const members = birds.map(({ member }) => member);
  await flock.charter(members, models);
  await Promise.all(birds.map((bird) => flock.start(bird, world)));
  const [{ uid, name }] = models as [CharterModel];
  const statusOf = async (bird = 'flock-0') =>
    (await flock.status(bird)).models.find((one: { name: string }) => one.name === name);
  const pin = await eventually('the files', 60, async () => (await statusOf())?.pretrained?.pin);
  await flock.charter(
    members,
    models.map((model) => ({ ...model, pin })),
  );
  const base = await eventually('the base', 60, async () => (await statusOf())?.pretrained?.base);
  const placements = stages.map(
    ([from, to, ...holders], index): Placement => ({
      ...{ model: uid, index, of: stages.length, layers: { from, to } },
      holders: holders.map((at) => members[at]!.peerId),
    }),
  );
  const setGeneration = (generation: number) =>
    flock.charter(
      members,
      models.map((model) => ({ ...model, pin, base, generation })),
      placements,
    );
  await setGeneration(1);
  return { statusOf, setGeneration };
}

function complete(flock: Flock, model: string, more: object = {}): Promise<Response> {
  const body = JSON.stringify({ model, prompt: 'the owl and the', temperature: 0, max_tokens: 200, ...more });
  const url = `${flock.birds.get('flock-0')!.running.url}/v1/completions`;
  return fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
}

const textOf = async (response: Response): Promise<string | undefined> =>
  ((await response.json()) as { choices?: { text: string }[] }).choices?.[0]?.text;

test('stages answer as one validator does, also when a holder stops, and name one without any', async () => {
  await using flock = await Flock.make();
  const served = (name: string, more: object): CharterModel => ({
    ...{ uid: name, name, generation: 1, probeSeed: 1 },
    spec: ModelSpec.parse({
      task: 'generation',
      architecture: { pretrained: { claim: { claimName: 'models' } } },
      // The validator that is asked drives the request, and not a holder that is stopped.
      serving: { prefixCache: false },
      ...more,
    }),
  });
  const stages = [
    [0, 2, 0],
    [2, 4, 1, 2],
    [4, 6, 1, 2],
  ] as const;
  const { statusOf, setGeneration } = await start(
    flock,
    [served('staged', { pipeline: { stages: 3 } }), served('whole', {})],
    stages,
  );
  const expected = await eventually('the whole model', 60, async () => textOf(await complete(flock, 'whole')));
  expect(await eventually('the stages', 60, async () => textOf(await complete(flock, 'staged')))).toBe(expected);
  const { charterSeq } = await flock.status('flock-0');
  await setGeneration(2);
  for (let isChanged = false; !isChanged; ) {
    const statuses = await Promise.all([...flock.birds.keys()].map((name) => flock.status(name)));
    isChanged = statuses.every((status) => status.charterSeq > charterSeq);
    expect(await textOf(await complete(flock, 'staged', { max_tokens: 2 })), 'during a change of spec').toBeDefined();
  }
  // The driver ends its sessions after it has answered.
  await expect
    .poll(async () => (await statusOf()).stages)
    .toEqual([{ from: 0, to: 2, sessions: 0, milliseconds: expect.any(Number) }]);
  const loaded = async (bird: string) => (await statusOf(bird)).stages as { sessions: number }[];
  for (const bird of ['flock-1', 'flock-2'])
    await eventually(
      'all holders to be idle',
      60,
      async () => (await loaded(bird)).filter(({ sessions }) => sessions === 0).length === 2 || undefined,
    );

  const stream = await complete(flock, 'staged', { stream: true });
  const [busy, other] = (await loaded('flock-1')).some(({ sessions }) => sessions > 0)
    ? ['flock-1', 'flock-2']
    : ['flock-2', 'flock-1'];
  await flock.stop(busy!);
  const events = [...(await stream.text()).matchAll(/^data: (\{.*)$/gm)].map(([, json]) => JSON.parse(json!));
  expect(events.map(({ choices }) => choices[0].text).join('')).toBe(expected);
  expect(await textOf(await complete(flock, 'staged'))).toBe(expected);

  await flock.stop(other!);
  const refused = await complete(flock, 'staged');
  expect([refused.status, await refused.text()]).toEqual([
    503,
    expect.stringContaining('Stage 1 (layers 2-3) has no holder'),
  ]);
});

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
