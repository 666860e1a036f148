import { setImmediate } from 'node:timers/promises';
import type { DecoderModel } from '../../pretrained/index.ts';
import type { Vocabulary } from './protocol.ts';

/** Running completions get a turn after this many tokens. */
const SLICE = 2 ** 14;

/** Special tokens are left out, except those with which the model writes tool calls. */
export async function vocabularyOf({
  tokenizer,
  vocabulary,
  endTokens,
  toolFormat,
}: DecoderModel): Promise<Vocabulary> {
  const { trigger, end } = toolFormat(false);
  const special = tokenizer.addedTokens.filter((one) => one.special && !(trigger + end).includes(one.content));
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
