import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sleep } from '../../../src/lib/base/index.ts';
import type { World } from '../../../src/validator/world.ts';
import { ManualClock } from '../network/chunks/manual-clock.ts';
import { digits, eventually, Flock } from './flock.ts';

/** When each file and folder was last written. */
async function timesUnder(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder, { recursive: true });
  return Promise.all(names.map(async (name) => `${name} ${(await stat(join(folder, name))).mtimeMs}`));
}

it('validators whose Model has stopped write nothing for ten minutes', async () => {
  const clock = new ManualClock();
  const world: Partial<World> = {
    monotonic: () => clock.monotonic(),
    sleep: (ms, signal) => sleep(clock, ms, signal),
  };
  await using flock = await Flock.make();
  const birds = [await flock.hatch('flock-0'), await flock.hatch('flock-1')];
  const members = birds.map(({ member }) => member);
  const model = digits({
    learning: { waitMilliseconds: 50, target: { metric: 'accuracy', value: '0.3' }, stopAtTarget: true },
    versions: { everyAge: 50, minimumVoters: 2 },
  });
  const holders = members.map(({ peerId }) => peerId);
  await flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);
  for (const bird of birds) await flock.start(bird, world);
  const statuses = () => Promise.all(birds.map(({ name }) => flock.status(name)));
  /** The requests give the messages between the validators time to arrive. */
  const pass = async (minutes: number): Promise<void> => {
    for (let second = 0; second < 60 * minutes; second += 2) await clock.pass(2000).then(statuses);
  };
  const times = () => Promise.all(birds.map(({ folder }) => timesUnder(folder)));
  await eventually('a version', 90, async () => {
    await clock.pass(250);
    return (await statuses()).every(({ models }) => models[0]?.certified) || undefined;
  });
  const ages = async () => (await statuses()).map(({ models }) => models[0].age).join();
  await eventually('the Model to stop', 90, async () => {
    const before = await ages();
    await pass(0.5);
    return (await ages()) === before || undefined;
  });
  await pass(3);
  const before = await times();
  await pass(10);
  expect(await times()).toEqual(before);
});
