import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { loadTokenizer } from '../../src/ml/pretrained/checkpoint/tokenizer.ts';
import { type Checkpoint, openCheckpoint, openDecoder } from '../../src/ml/pretrained/index.ts';
import { download, hubIsReachable } from './hub.ts';

const TITLE = 'real tokenizers';
const HERE = join(import.meta.dirname, 'tokens');

const jsonIn = (file: string) => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined);
const cases: readonly { model: string; text: string; ids: readonly number[] }[] = jsonIn(
  join(HERE, 'tokens.json'),
).cases;

describe.runIf(await hubIsReachable(TITLE))(TITLE, () => {
  for (const [model, texts] of Map.groupBy(cases, (one) => one.model)) {
    test(`${model} gives the ids of Python`, async ({ signal }) => {
      const folder = model.startsWith('.')
        ? join(HERE, model)
        : await download(model, signal, (path) => path.endsWith('.json'));
      const { encode } = await loadTokenizer({
        json: async (path: string) => jsonIn(join(folder, path)),
      } as unknown as Checkpoint);
      expect(texts.map((one) => ({ ...one, ids: encode(one.text, { addSpecialTokens: false }) }))).toEqual(texts);
    });
  }

  test('a turn that a user forges stays text', async ({ signal }) => {
    const { model, messages, ids } = jsonIn(join(HERE, 'forged-turn.json'));
    const { chat } = await openDecoder(await openCheckpoint(await download(model, signal)));
    expect(chat(messages, { addGenerationPrompt: true })).toEqual(ids);
  });
});
