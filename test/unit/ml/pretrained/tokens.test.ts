import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { loadTokenizer } from '../../../../src/ml/pretrained/checkpoint/tokenizer.ts';
import type { Checkpoint } from '../../../../src/ml/pretrained/index.ts';

/** See record-tokens.py. */
interface Recorded {
  readonly texts: readonly string[];
  readonly tokenizers: readonly { name: string; definition: string; config: object; ids: readonly string[] }[];
}

const file = process.env.RECORDED_TOKENS ?? new URL('recorded-tokens.json', import.meta.url);
const { texts, tokenizers }: Recorded = JSON.parse(readFileSync(file, 'utf8'));

it.each(tokenizers)('the tokenizer $name gives the ids of Python', async ({ definition, config, ids }) => {
  const json = async (path: string) => (path === 'tokenizer.json' ? JSON.parse(definition) : config);
  const { encode } = await loadTokenizer({ json } as unknown as Checkpoint);
  expect(texts.filter((text, at) => encode(text, { addSpecialTokens: true }).join(' ') !== ids[at])).toEqual([]);
});
