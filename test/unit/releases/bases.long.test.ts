import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import { startValidator } from '../../../src/validator/index.ts';
import { FULL } from '../../full-form.ts';
import { MockHub } from '../ml/pretrained/mock-hub.ts';
import { folder } from '../validator/fixtures.ts';
import { eventually, Flock } from '../validator/flock.ts';
import { modelFolder } from '../validator/pretrained/held.ts';
import { baseOf, embedder, pinOf } from '../validator/pretrained/stage.ts';
import { hasHistory, validatorOf } from './sources.ts';

// After a rollback, 0.3.0 has written the files, so the short form covers its volumes too.
const CASES = [
  { family: 'llama', releases: ['this', '0.3.0', 'this'] },
  ...(FULL ? ['llama', 'gpt2'] : []).map((family) => ({ family, releases: ['0.3.0', 'this', '0.3.0'] })),
];

test.runIf(hasHistory()).each(CASES)(
  '$family answers with the releases $releases after one download',
  async ({ family, releases }) => {
    const previous = await validatorOf('0.3.0', await folder());
    await using hub = await MockHub.start({ 'test/model': modelFolder(family) });
    await using flock = await Flock.make();
    const bird = await flock.hatch('flock-0');
    const { name, member } = bird;
    const pretrained = { hub: 'test/model', endpoint: hub.url };
    const spec = ModelSpec.parse({ network: 'default', task: 'generation', architecture: { pretrained } });
    const model = { ...embedder(pretrained), spec };
    const start = (release?: string) => flock.start(bird, {}, release === 'this' ? startValidator : previous);
    const answer = (): Promise<string> =>
      eventually('a completion', 90, async () => {
        const response = await fetch(`${flock.birds.get(name)!.running.url}/v1/completions`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ model: model.name, prompt: 'The card', max_tokens: 4, temperature: 0 }),
        });
        return ((await response.json()) as { choices?: { text: string }[] }).choices?.[0]?.text;
      });
    const placements = [{ model: model.uid, index: 0, of: 1, holders: [member.peerId] }];
    await flock.charter([member], [model]);
    await start(releases[0]);
    const pin = await pinOf(flock, name);
    await flock.charter([member], [{ ...model, pin }], placements);
    const base = await baseOf(flock, name);
    await flock.charter([member], [{ ...model, pin, base }], placements);
    const text = await answer();
    const requests = hub.requests.length;

    for (const release of releases.slice(1)) {
      await flock.stop(name);
      await start(release);
      expect(await answer()).toBe(text);
      await eventually(
        'all chunks to be held',
        60,
        async () => (await flock.status(name)).chunks.held === base.chunks || undefined,
      );
      if (release === 'this') expect(await readdir(join(bird.folder, 'state/chunks/blocks'))).toEqual([base.cid]);
    }
    expect(hub.requests).toHaveLength(requests);
  },
);
