import { expect, test } from 'vitest';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, previousValidator } from './sources.ts';

test.runIf(hasHistory())(
  'a fleet certifies, stores and answers while its validators are upgraded one by one',
  async () => {
    const previous = await previousValidator(await folder());
    await using flock = await Flock.make();
    const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
    const members = birds.map(({ member }) => member);
    // Each certificate needs all three votes.
    const model = digits({ serving: { version: 'best' }, versions: { everyAge: 200, minimumVoters: 3, keep: 2 } });
    const holders = members.map(({ peerId }) => peerId);
    await flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);

    const answers = async (name: string): Promise<boolean> => {
      const reply = await fetch(`${flock.birds.get(name)!.running.url}/v1/models/digits:predict`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ instances: [Array(64).fill(0)] }),
      });
      return (await reply.text()).includes('predictions');
    };
    let certifiedAge = 0;
    const goesOn = async (step: string): Promise<void> => {
      const before = certifiedAge;
      await eventually(`new versions ${step}`, 150, async () => {
        const all = await Promise.all(birds.map(({ name }) => flock.status(name)));
        certifiedAge = Math.min(...all.map(({ models }) => models[0]?.certified?.age ?? 0));
        const isHeld = all.every(({ chunks }) => chunks.assigned > 0 && chunks.held === chunks.assigned);
        return (certifiedAge >= before + 800 && isHeld && all.every(({ models }) => models[0].best)) || undefined;
      });
      for (const { name } of birds)
        await eventually(`an answer of ${name} ${step}`, 30, async () => (await answers(name)) || undefined);
    };

    await Promise.all(birds.map((bird) => flock.start(bird, {}, previous)));
    await goesOn('before the upgrade');
    for (const bird of birds) {
      await flock.stop(bird.name);
      await flock.start(bird);
      const startedAt = async () => (await flock.status(bird.name)).models[0]?.startedAtAge;
      expect(await eventually(`${bird.name} to resume`, 60, startedAt)).toBeGreaterThanOrEqual(certifiedAge);
      await goesOn(`after the upgrade of ${bird.name}`);
    }
  },
);
