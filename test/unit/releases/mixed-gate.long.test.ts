import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, validatorOf } from './sources.ts';

test.runIf(hasHistory())(
  'a validator of 0.4.0 does not answer for a Model with a gate, and one that is upgraded a second time does',
  async () => {
    const old = await validatorOf('0.4.0', await folder());
    await using flock = await Flock.make();
    const birds = [await flock.hatch('flock-0'), await flock.hatch('flock-1')] as const;
    const members = birds.map(({ member }) => member);
    const placements = [{ model: digits().uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }];
    let generation = 0;
    const apply = (scale: string, serving: object) => {
      const model = digits({
        data: { source: { builtin: 'digits' }, classes: 10, scale },
        versions: { everyAge: 100, minimumVoters: 2, keep: 1 },
        serving: { version: 'best', ...serving },
      });
      return flock.charter(members, [{ ...model, generation: ++generation }], placements);
    };
    const served = () =>
      eventually('a served version', 60, async () => {
        const serves: string | undefined = (await flock.status('flock-0')).models[0]?.serves;
        return serves?.startsWith('bafy') ? serves : undefined;
      });
    const ask = async (name: string) => {
      const { status, headers } = await fetch(`${flock.birds.get(name)!.running.url}/v1/models/digits:predict`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ instances: [Array(64).fill(0)] }),
      });
      return { status, version: headers.get('murmuration-version') };
    };
    const gate = { promotion: 'Manual' };

    await apply('16', { gate });
    await Promise.all(birds.map((bird) => flock.start(bird)));
    await served();
    await Promise.all(birds.map(({ name }) => flock.stop(name)));
    const filesNamed = (name: string) => birds.flatMap((bird) => globSync(join(bird.folder, 'state/**', name)));
    const { approved } = JSON.parse(readFileSync(filesNamed('history.json')[0]!, 'utf8'));
    expect(filesNamed(approved.cid)).not.toEqual([]);

    // Release 0.4.0 trains on other data, and deletes the version that history.json still names.
    await apply('8', {});
    await Promise.all(birds.map((bird) => flock.start(bird, {}, old)));
    await eventually('the approved version to be deleted', 90, async () => !filesNamed(approved.cid)[0] || undefined);

    await apply('8', { gate });
    await eventually('both to refuse the Model', 30, async () => {
      const all = await Promise.all(birds.map(({ name }) => flock.status(name)));
      return all.every(({ models }) => models.length === 0) || undefined;
    });
    await flock.stop('flock-0');
    await flock.start(birds[0]);
    const version = await served();
    expect(await ask('flock-0')).toEqual({ status: 200, version });
    expect((await ask('flock-1')).status).toBe(404);
  },
);
