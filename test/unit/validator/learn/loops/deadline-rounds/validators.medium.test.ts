import { expect, test } from 'vitest';
import { samplesOf, sum } from '../../../../../../bench/operator/parse-metrics.ts';
import { digits, eventually, Flock } from '../../../flock.ts';

test('real validators that train in rounds certify an accurate version', async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  // The pace is slow enough that messages take less than a round even on a busy machine.
  const model = digits({
    learning: { inRounds: true, waitMilliseconds: 200, localSteps: 50 },
    serving: { version: 'best' },
  });
  await flock.charter(
    members,
    [model],
    [{ model: model.uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }],
  );
  const [first] = await Promise.all(birds.map((bird) => flock.start(bird)));

  await eventually('an accurate version', 60, async () => {
    const [seen] = (await flock.status('flock-0')).models;
    return seen?.best?.metrics?.accuracy > 0.9 && typeof seen.divergence === 'number' ? true : undefined;
  });
  const metrics = await (await fetch(`${first?.running.url}/metrics`)).text();
  expect(sum(samplesOf(metrics, 'murmuration_in_rounds'))).toBe(1);
});
