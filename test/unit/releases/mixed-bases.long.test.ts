import { expect, test } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import { MockHub } from '../ml/pretrained/mock-hub.ts';
import { folder } from '../validator/fixtures.ts';
import { eventually, Flock } from '../validator/flock.ts';
import { modelFolder } from '../validator/pretrained/held.ts';
import { baseOf, pinOf } from '../validator/pretrained/stage.ts';
import { hasHistory, previousValidator } from './sources.ts';

const NAMES = ['old-0', 'old-1', 'new-0', 'new-1'];
const STAGES = [0, 1].map((from) => ({ from, to: from + 1 }));

test.runIf(hasHistory()).each([
  { form: 'whole', pipeline: undefined },
  { form: 'in stages', pipeline: { stages: 2 } },
])('validators download a base beside those of the last release, and serve it $form', async ({ pipeline }) => {
  const previous = await previousValidator(await folder());
  await using hub = await MockHub.start({ 'test/llama': modelFolder('llama') });
  await using flock = await Flock.make();
  const birds = await Promise.all(NAMES.map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  const architecture = { pretrained: { hub: 'test/llama', endpoint: hub.url, quantize: 'int8' } };
  const spec = ModelSpec.parse({ task: 'generation', architecture, ...(pipeline && { pipeline }) });
  const model = { uid: 'llama', name: 'llama', generation: 1, probeSeed: 1, spec };
  await flock.charter(members, [model]);
  await Promise.all(birds.map((bird, at) => flock.start(bird, {}, at < 2 ? previous : undefined)));
  const pin = await pinOf(flock, 'new-0');
  expect(await pinOf(flock, 'old-0')).toEqual(pin);
  await flock.charter(members, [{ ...model, pin }]);
  const base = await baseOf(flock, 'new-0');
  for (const name of NAMES) expect(await baseOf(flock, name)).toEqual(base);

  const holders = members.slice(1).map(({ peerId }) => peerId);
  const placements = STAGES.map((layers, index) => ({
    model: model.uid,
    index,
    of: 2,
    holders,
    ...(pipeline && { layers }),
  }));
  await flock.charter(members, [{ ...model, pin, base }], placements);
  const urlOf = (name: string): string => flock.birds.get(name)!.running.url;
  const answers = async (name: string): Promise<boolean> => {
    const body = JSON.stringify({ model: model.name, prompt: 'The card', max_tokens: 4 });
    const response = await fetch(`${urlOf(name)}/v1/completions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
    });
    return (await response.text()).includes('choices');
  };
  for (const name of NAMES)
    await eventually(`an answer of ${name}`, 90, async () => (await answers(name)) || undefined);
});
