import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { digits, eventually, Flock } from './flock.ts';

const SIZE = 8 * 2 ** 20;

test('a file of a stranger fills storage.size, whatever the disk has, until it is deleted', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const model = digits({ versions: { everyAge: 20, minimumVoters: 1 } });
  await flock.charter([{ ...bird.member, storage: SIZE }], []);
  const { running } = await flock.start(bird);
  const filler = path.join(bird.folder, 'state/filler');
  await writeFile(filler, randomBytes(SIZE));
  const full = await eventually('it to say that there is no room', 60, async () => {
    const { problems } = await flock.status('flock-0');
    return problems.find(({ reason }: { reason: string }) => reason === 'VolumeFull');
  });
  expect(full.message).toBe('The volume is full: it holds 9Mi. Set storage.size of the validators to at least 64Mi.');
  expect(await (await fetch(`${running.url}/metrics`)).text()).toMatch(/volume_bytes{content="other"} 8\d{6}\n/);
  await flock.charter([{ ...bird.member, storage: SIZE }], [model]);
  await rm(filler);
  await eventually('a version that is certified, and no problem', 60, async () => {
    const { models, problems } = await flock.status('flock-0');
    return models[0]?.certified !== undefined && problems.length === 0 ? true : undefined;
  });
});
