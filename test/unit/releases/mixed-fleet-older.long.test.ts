import { test } from 'vitest';
import { votingSetOf } from '../../../src/network/trust/index.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { certifyThroughUpgrades } from './rolling-upgrade.ts';
import { hasHistory, validatorOf } from './sources.ts';

test.runIf(hasHistory()).each(['0.2.0', '0.3.0', '0.4.0'] as const)(
  'a fleet certifies throughout an upgrade from %s and a rollback',
  (from) => certifyThroughUpgrades(from),
  1_200_000,
);

test.runIf(hasHistory())('validators of 0.2.0 certify versions with those that count factors', async () => {
  const previous = await validatorOf('0.2.0', await folder());
  await using flock = await Flock.make();
  const birds = await Promise.all(['old-0', 'old-1', 'new-0', 'new-1'].map((name) => flock.hatch(name)));
  // The first three have a quorum of the stake without the majority.
  const members = birds.map(({ member }, at) => (at < 3 ? { ...member, factor: 25, earlierFactor: 30 } : member));
  const voting = [{ from: 0, set: votingSetOf(members)!.digest }];
  const model = digits({
    architecture: { preset: 'logistic' },
    learning: { localSteps: 20, waitMilliseconds: 2_000 },
  });
  await flock.charter(members, [{ ...model, voting, factorsFrom: 400 }]);
  await Promise.all(birds.map((bird, at) => flock.start(bird, {}, at < 2 ? previous : undefined)));
  await eventually('all to have a late version', 300, async () => {
    const all = await Promise.all(birds.map(({ name }) => flock.status(name)));
    return all.every(({ models }) => models[0]?.certified?.age >= 800) || undefined;
  });
});
