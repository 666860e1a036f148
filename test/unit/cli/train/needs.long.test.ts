import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { jsonLines, modelFolder, TEXTS } from '../../ml/learning/lora/engines.ts';
import { MockHub, type MockRepository } from '../../ml/pretrained/mock-hub.ts';
import { homeWith, train } from './files.ts';

/** Runs the command of the docs. */
async function dryRun(repository: MockRepository, env: Readonly<Record<string, string>> = {}) {
  const words = /murmur train (.*)/.exec(await readFile('docs/pretrained/sizes.md', 'utf8'))![1]!.split(' ');
  await using hub = await MockHub.start({ [words[2]!]: repository });
  const io = await homeWith({
    'chats.jsonl': jsonLines(TEXTS.map(({ text }) => ({ prompt: text, completion: text }))),
  });
  const { code, out, err } = await train({ ...io, env: { HOME: io.folder, HF_ENDPOINT: hub.url, ...env } }, ...words);
  expect([code, parse(out)?.kind, hub.weightBytes], err).toEqual([0, 'Model', 0]);
  return { err, requests: hub.requests.length };
}
const GATED = { folder: modelFolder('qwen2'), token: 'hf_test' };

it('a dry run gives memory, disk and stages without downloading weights', async () => {
  const { err } = await dryRun(GATED, { HF_TOKEN: GATED.token });
  expect(err).toMatch(/limits\.memory: \d+Mi.*storage\.size: \d+Mi.*1, so no pipeline/s);
});

it.each([
  [GATED, 'HF_TOKEN'],
  [{ folder: modelFolder('bert') }, 'bert'],
])('a dry run says why the size is not known', async (repository, why) => {
  expect((await dryRun(repository)).err).toMatch(new RegExp(`not known: .*${why}`));
});

it('a dry run does not ask the hub with HF_HUB_OFFLINE', async () => {
  expect((await dryRun(GATED, { HF_HUB_OFFLINE: '1' })).requests).toBe(0);
});
