import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import { startValidator } from '../../../src/validator/index.ts';
import { MockHub } from '../ml/pretrained/mock-hub.ts';
import { folder } from '../validator/fixtures.ts';
import { eventually, Flock } from '../validator/flock.ts';
import { modelFolder } from '../validator/pretrained/held.ts';
import { baseOf, embedder, pinOf } from '../validator/pretrained/stage.ts';
import { type Release, validatorOf } from './sources.ts';

/**
 * Runs one validator with these releases in turn. Only the first may download the base, and all must give the same answer.
 * @param releases this checkout, and one earlier release
 */
export async function answerAfterOneDownload(family: string, releases: readonly (Release | 'this')[]): Promise<void> {
  const previous = await validatorOf(releases.find((release) => release !== 'this')!, await folder());
  await using hub = await MockHub.start({ 'test/model': modelFolder(family) });
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const { name, member } = bird;
  const pretrained = { hub: 'test/model', endpoint: hub.url };
  const spec = ModelSpec.parse({ network: 'default', task: 'generation', architecture: { pretrained } });
  const model = { ...embedder(pretrained), spec };
  const start = (release?: Release | 'this') => flock.start(bird, {}, release === 'this' ? startValidator : previous);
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
  const blocks = () => readdir(join(bird.folder, 'state/chunks/blocks'));
  // The weights must be on the volume once. Release 0.3.0 writes whole files, so only the manifest remains as a block. Later releases
  // keep the chunks of weights that they convert, and write no such file.
  const keptBlocks = releases.includes('0.3.0') ? [base.cid] : await blocks();

  for (const release of releases.slice(1)) {
    await flock.stop(name);
    await start(release);
    expect(await answer()).toBe(text);
    await eventually(
      'all chunks to be held',
      60,
      async () => (await flock.status(name)).chunks.held === base.chunks || undefined,
    );
    if (release === 'this') expect(await blocks()).toEqual(keptBlocks);
  }
  expect(hub.requests).toHaveLength(requests);
}
