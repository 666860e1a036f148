import { deepEqual, TOKENIZATION, type Tokenization } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { type DecoderText, PretrainedError } from '../../pretrained/index.ts';
import { readsThoughts, tokensOf } from '../tokens.ts';
import type { Work } from '../types.ts';
import type { OpenBase } from './runner.ts';

/**
 * The oldest tokenization that gives a piece of work the same result, as do all after it. Receipts name it, so that most releases can
 * check them.
 * @param learned see Prompting
 */
export async function oldestTokenization(work: Work, base: OpenBase, learned?: Tokenization): Promise<Tokenization> {
  let oldest = work.tokenization ?? TOKENIZATION;
  try {
    for (const older of ([2, 1] as const).filter((one) => one < oldest)) {
      if (!(await isSameWith(older, work, base, learned))) break;
      oldest = older;
    }
  } catch (error) {
    if (!(error instanceof BadInputError || error instanceof PretrainedError)) throw error;
  }
  return oldest;
}

async function isSameWith(older: Tokenization, work: Work, base: OpenBase, learned?: Tokenization): Promise<boolean> {
  if (work.kind === 'generate' && base.kind === 'decoder') {
    const text: DecoderText = base.model;
    const readWith = (tokenization: Tokenization | undefined) => [
      tokensOf(work.request, text, { tokenization, learned }),
      readsThoughts({ request: work.request, tokenization }, text),
    ];
    return deepEqual(readWith(work.tokenization), readWith(older));
  }
  if (older !== 1 || work.kind !== 'encode' || base.kind !== 'encoder' || base.model.modality !== 'text') return true;
  const old = base.model.withTokenization(1);
  for (const input of work.inputs)
    if (!deepEqual([...(await base.model.prepare(input))], [...(await old.prepare(input))])) return false;
  return true;
}
