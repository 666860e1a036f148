import { expect } from 'vitest';
import type { startValidator } from '../../../src/validator/index.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { type Release, validatorOf } from './sources.ts';

/** Upgrades three validators one by one, rolls them back, and upgrades them again. Each mixture must certify new versions. */
export async function certifyThroughUpgrades(from: Release): Promise<void> {
  const previous = await validatorOf(from, await folder());
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  // Each certificate needs all three votes.
  const model = digits({ serving: { version: 'best' }, versions: { everyAge: 200, minimumVoters: 3, keep: 2 } });
  await flock.charter(
    members,
    [model],
    [{ model: model.uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }],
  );
  let certifiedAge = 0;
  const certifies = async (step: string, isUpgraded: boolean): Promise<void> => {
    const hasBest = isUpgraded || from !== '0.2.0';
    const before = certifiedAge;
    await eventually(`new versions ${step}`, 150, async () => {
      const all = await Promise.all(birds.map(({ name }) => flock.status(name)));
      certifiedAge = Math.min(...all.map(({ models }) => models[0]?.certified?.age ?? 0));
      const isHeld = all.every(({ chunks }) => chunks.assigned > 0 && chunks.held === chunks.assigned);
      const isRight = all.every(({ models }) => (models[0]?.best !== undefined) === hasBest);
      return (certifiedAge >= before + 800 && isHeld && isRight) || undefined;
    });
  };
  const replace = async (at: number, release?: typeof startValidator): Promise<void> => {
    const bird = birds[at]!;
    await flock.stop(bird.name);
    await flock.start(bird, {}, release);
    const age = await eventually(
      'it to resume',
      60,
      async () => (await flock.status(bird.name)).models[0]?.startedAtAge,
    );
    expect(age).toBeGreaterThanOrEqual(certifiedAge);
  };

  await Promise.all(birds.map((bird) => flock.start(bird, {}, previous)));
  await certifies('with the previous release', false);
  for (const round of ['first', 'second']) {
    for (const at of [0, 1, 2]) {
      await replace(at);
      await certifies(`in the ${round} upgrade, after validator ${at}`, at === 2);
    }
    if (round === 'second') break;
    for (const at of [0, 1, 2]) {
      await replace(at, previous);
      await certifies(`in the rollback, after validator ${at}`, false);
    }
  }
}
