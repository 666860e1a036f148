import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { CharterModel, Placement } from '../../../src/network/membership/index.ts';
import type { World } from '../../../src/validator/world.ts';
import { jsonLines, TEXTS } from '../ml/learning/lora/engines.ts';
import { deepLlama } from '../ml/pipeline/deep-model.ts';
import { eventually, type Flock } from './flock.ts';

/** Three validators with the files of a model of six layers. The test places the stages, as the operator does. */
export async function start(
  flock: Flock,
  scratch: string,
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

export function complete(flock: Flock, model: string, more: object = {}): Promise<Response> {
  const body = JSON.stringify({ model, prompt: 'the owl and the', temperature: 0, max_tokens: 200, ...more });
  const url = `${flock.birds.get('flock-0')!.running.url}/v1/completions`;
  return fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
}

export const textOf = async (response: Response): Promise<string | undefined> =>
  ((await response.json()) as { choices?: { text: string }[] }).choices?.[0]?.text;
