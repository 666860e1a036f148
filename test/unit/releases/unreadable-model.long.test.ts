import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { DoppelgangerProtection } from '../../../src/validator/versions/doppelganger.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';

/** Waits for the next vote, and holds its signature back. @returns what releases it */
function holdNextVote(): Promise<() => void> {
  return new Promise((onVote) => {
    const spy = vi.spyOn(DoppelgangerProtection.prototype, 'sign');
    spy.mockImplementation(async function (this: DoppelgangerProtection, vote) {
      spy.mockRestore();
      const signed = await this.sign(vote);
      await new Promise<void>(onVote);
      return signed;
    });
  });
}

test('a validator stops training a Model that it cannot read, and keeps its versions', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const model = digits({ versions: { everyAge: 50, keep: 100 } });
  const newer = { ...model, generation: 2, spec: { ...model.spec, later: true } };
  const other = { ...digits({ versions: { everyAge: 50, keep: 1 } }), uid: 'other', name: 'other' };
  const placements = [{ model: model.uid, index: 0, of: 1, holders: [bird.member.peerId] }];
  const certifiesOnly = (name: string, age: number) =>
    eventually(`a version of ${name}`, 60, async () => {
      const status = await flock.status(bird.name);
      const [only, ...more] = status.models;
      return more.length === 0 && only?.name === name && only.certified?.age >= age ? status : undefined;
    });

  await flock.charter([bird.member], [model], placements);
  await flock.start(bird);
  await certifiesOnly(model.name, 50);
  const releaseVote = await holdNextVote();
  const certificates = () => readdir(join(bird.folder, 'state', 'certificates', model.uid));
  await flock.charter([bird.member], [newer, other], placements);
  let status = await certifiesOnly(other.name, 150);
  const before = await certificates();
  releaseVote();
  status = await certifiesOnly(other.name, status.models[0].certified.age + 50);
  await flock.stop(bird.name);
  await flock.start(bird);
  await certifiesOnly(other.name, status.models[0].certified.age + 150);
  // Only the unreadable Model is placed here, and no other validator could send its chunks.
  await eventually('its chunks', 20, async () => (await flock.status(bird.name)).chunks.held > 0 || undefined);
  const { chunks } = await flock.status(bird.name);
  expect(chunks.held).toBe(chunks.assigned);
  expect(await certificates()).toEqual(expect.arrayContaining(before));
});
