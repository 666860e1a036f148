import { expect, test } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import type { CharterModel } from '../../../src/network/membership/index.ts';
import { scratchFolder } from '../ml/graph/executors.ts';
import { eventually, Flock } from './flock.ts';
import { complete, start, textOf } from './staged-flock.ts';

const scratch = scratchFolder();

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
    scratch,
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
