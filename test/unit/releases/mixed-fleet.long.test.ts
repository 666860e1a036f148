import { expect, test } from 'vitest';
import { votingSetOf } from '../../../src/network/trust/index.ts';
import type { startValidator } from '../../../src/validator/index.ts';
import { FULL } from '../../full-form.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, PREVIOUS, type Release, validatorOf } from './sources.ts';

const RELEASES: readonly Release[] = FULL ? ['0.2.0', PREVIOUS] : [PREVIOUS];

test.runIf(hasHistory()).each(RELEASES)(
  'a fleet certifies throughout an upgrade from %s and a rollback',
  async (from) => {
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
    for (const round of FULL ? ['first', 'second'] : ['first']) {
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
  },
  1_200_000,
);

test.runIf(FULL && hasHistory())(
  'validators of 0.2.0 certify versions with those that count factors',
  async () => {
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
  },
  600_000,
);
