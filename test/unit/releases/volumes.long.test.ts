/** A validator of this checkout starts on the volume of an earlier release. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type BaseVersion, ModelSpec, type PretrainedPin } from '../../../src/api/index.ts';
import { parseIdentity } from '../../../src/network/membership/index.ts';
import { publicKeyOf } from '../../../src/network/trust/index.ts';
import { MockHub } from '../ml/pretrained/mock-hub.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { modelFolder } from '../validator/pretrained/held.ts';
import { baseOf, embedder, pinOf } from '../validator/pretrained/stage.ts';
import { restore } from './archives.ts';
import { hasHistory, previousValidator } from './sources.ts';

test('a volume of 0.1.0 keeps its weights, its version and its votes', async () => {
  await using flock = await Flock.make();
  const egg = await flock.hatch('flock-0');
  const { certifiedAge } = restore<{ readonly certifiedAge: number }>('volume-0.1.0', egg.folder);
  const peerId = `${parseIdentity(await readFile(join(egg.folder, 'identity.key'))).peerId}`;
  const member = { ...egg.member, peerId, stakeKey: publicKeyOf(await readFile(join(egg.folder, 'stake.key'))) };
  const model = digits({
    architecture: { preset: 'logistic' },
    versions: { everyAge: 200, minimumVoters: 1, keep: 9 },
  });
  await flock.charter([member], [model], [{ model: model.uid, index: 0, of: 1, holders: [peerId] }]);
  const blocks = () => readdir(join(egg.folder, 'state/chunks/blocks'));
  const certificates = () => readdir(join(egg.folder, 'state/certificates', model.uid));
  const before = await blocks();

  await flock.start({ ...egg, member });
  const shown = await eventually('a new version', 60, async () => {
    const [one] = (await flock.status(egg.name)).models;
    return one?.certified?.age > certifiedAge ? one : undefined;
  });
  expect(shown.startedFrom).toBe('checkpoint');
  expect(shown.startedAtAge).toBeGreaterThanOrEqual(certifiedAge);
  expect(await certificates()).toContain(`${certifiedAge}.cert`);
  expect((await blocks()).filter((block) => before.includes(block)).length).toBeGreaterThanOrEqual(3);
});

interface Served {
  readonly pin: PretrainedPin;
  readonly base: BaseVersion;
  readonly text: string;
}

/** One validator with a language model. */
async function withLanguageModel(flock: Flock, hub: MockHub) {
  const bird = await flock.hatch('flock-0');
  const pretrained = { hub: 'test/model', endpoint: hub.url };
  const model = {
    ...embedder(pretrained),
    spec: ModelSpec.parse({ task: 'generation', architecture: { pretrained } }),
  };
  const placements = [{ model: model.uid, index: 0, of: 1, holders: [bird.member.peerId] }];
  const charter = (known: Partial<Omit<Served, 'text'>>) =>
    flock.charter([bird.member], [{ ...model, ...known }], placements);
  const answer = (): Promise<string> =>
    eventually('a completion', 90, async () => {
      const response = await fetch(`${flock.birds.get(bird.name)!.running.url}/v1/completions`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ model: model.name, prompt: 'The card', max_tokens: 4, temperature: 0 }),
      });
      return ((await response.json()) as { choices?: { text: string }[] }).choices?.[0]?.text;
    });

  async function expectServedWithoutDownload({ pin, base, text }: Served): Promise<void> {
    const requests = hub.requests.length;
    await charter({ pin, base });
    await flock.start(bird);
    expect(await answer()).toBe(text);
    const held = async () => (await flock.status(bird.name)).chunks.held === base.chunks || undefined;
    await eventually('all chunks to be held', 60, held);
    expect(hub.requests).toHaveLength(requests);
  }
  const blocks = () => readdir(join(bird.folder, 'state/chunks/blocks'));
  return { bird, charter, answer, blocks, expectServedWithoutDownload };
}

test('a base of 0.3.0 answers as before, and its weights are on the volume once', async () => {
  await using hub = await MockHub.start({ 'test/model': modelFolder('llama') });
  await using flock = await Flock.make();
  const { bird, blocks, expectServedWithoutDownload } = await withLanguageModel(flock, hub);
  const served = restore<Served>('base-0.3.0', bird.folder);
  await expectServedWithoutDownload(served);
  // That release wrote whole files, so only the manifest remains as a block.
  expect(await blocks()).toEqual([served.base.cid]);
});

test.runIf(hasHistory())('a base of the last release answers as before, from the same blocks', async () => {
  await using hub = await MockHub.start({ 'test/model': modelFolder('llama') });
  await using flock = await Flock.make();
  const { bird, charter, answer, blocks, expectServedWithoutDownload } = await withLanguageModel(flock, hub);
  await charter({});
  await flock.start(bird, {}, await previousValidator(await folder()));
  const pin = await pinOf(flock, bird.name);
  await charter({ pin });
  const base = await baseOf(flock, bird.name);
  await charter({ pin, base });
  const [text, before] = [await answer(), await blocks()];
  await flock.stop(bird.name);
  await expectServedWithoutDownload({ pin, base, text });
  expect(await blocks()).toEqual(before);
});
