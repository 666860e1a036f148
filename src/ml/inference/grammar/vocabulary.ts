import { setImmediate } from 'node:timers/promises';
import { type DecoderModel, type DecoderText, THOUGHT, triggersOf } from '../../pretrained/index.ts';
import type { Vocabulary } from './protocol.ts';

/** Running completions get a turn after this many tokens. */
const SLICE = 2 ** 14;

/** The special tokens with which a model writes tool calls and thoughts. */
export function markersOf({ tokenizer, toolFormat, thinks }: DecoderText): readonly number[] {
  const format = toolFormat(false);
  const texts = [...triggersOf(format).flat(), format.end, ...(thinks ? Object.values(THOUGHT) : [])].join('\0');
  return tokenizer.addedTokens.filter(({ special, content }) => special && texts.includes(content)).map(({ id }) => id);
}

/** Special tokens are left out, except the markers. */
export async function vocabularyOf(
  { tokenizer, vocabulary, endTokens }: DecoderModel,
  markers: readonly number[],
): Promise<Vocabulary> {
  const special = tokenizer.addedTokens.filter((one) => one.special && !markers.includes(one.id));
  const hidden = new Set([...endTokens, ...special.map(({ id }) => id)]);
  const ends = new Int32Array(vocabulary);
  let bytes = '';
  for (let token = 0; token < vocabulary; token++) {
    if (token % SLICE === 0) await setImmediate();
    if (!hidden.has(token)) bytes += Buffer.from(tokenizer.bytesOf(token)).toString('latin1');
    ends[token] = bytes.length;
  }
  return { bytes, ends, endTokens };
}
