import { test } from 'vitest';
import { samplesOf, sum } from '../../../bench/operator/parse-metrics.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, validatorOf } from './sources.ts';

test.runIf(hasHistory())(
  'validators in rounds learn with those of 0.4.0, which gossip, and take them into their rounds after the upgrade',
  async () => {
    const old = await validatorOf('0.4.0', await folder());
    await using flock = await Flock.make();
    const birds = await Promise.all([0, 1, 2, 3].map((at) => flock.hatch(`flock-${at}`)));
    const members = birds.map(({ member }) => member);
    // The validators of one release have at most seven of the ten digits, so they learn the others only from the other release.
    const model = digits({
      data: { source: { builtin: 'digits' }, classes: 10, scale: '16', partition: 'byLabel' },
      learning: { inRounds: true, waitMilliseconds: 200, localSteps: 10 },
      versions: { everyAge: 200, minimumVoters: 4 },
    });
    const holders = members.map(({ peerId }) => peerId);
    await flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);

    /** @returns the age of a version that all four have voted for */
    const learnBeyond = (age: number): Promise<number> =>
      eventually(`accurate weights, and a version above ${age}`, 180, async () => {
        const all = await Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
        const certifiedAge = Math.min(...all.map((seen) => seen?.certified?.age ?? 0));
        return certifiedAge > age && all.every((seen) => seen.accuracy > 0.8) ? certifiedAge : undefined;
      });
    const untilInRounds = (count: number): Promise<true> =>
      eventually(`${count} validators to train in rounds`, 60, async () => {
        const urls = [...flock.birds.values()].map(({ running }) => `${running.url}/metrics`);
        const metrics = await Promise.all(urls.map(async (url) => (await fetch(url)).text()));
        return sum(samplesOf(metrics.join('\n'), 'murmuration_in_rounds')) === count || undefined;
      });

    await Promise.all(birds.map((bird, at) => flock.start(bird, {}, at < 2 ? old : undefined)));
    const mixedAge = await learnBeyond(0);
    await untilInRounds(2);

    for (const bird of birds.slice(0, 2)) {
      await flock.stop(bird.name);
      await flock.start(bird);
    }
    await untilInRounds(4);
    await learnBeyond(mixedAge + 400);
  },
);
