import { deepEqual, TOKENIZATION, type Tokenization } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { PretrainedError } from '../../pretrained/index.ts';
import { tokensOf } from './generation-queue.ts';
import type { Driven } from './loaded-bases.ts';
import type { Work } from './protocol.ts';

/** The oldest tokenization that gives a piece of work the tokens that it was computed with. */
export async function oldestTokenization(work: Work, loaded: Driven): Promise<Tokenization> {
  const { tokenization = TOKENIZATION } = work;
  if (tokenization === 1) return 1;
  try {
    return (await hasSameTokens(work, loaded)) ? 1 : tokenization;
  } catch (error) {
    if (error instanceof BadInputError || error instanceof PretrainedError) return tokenization;
    throw error;
  }
}

async function hasSameTokens(work: Work, { kind, model }: Driven): Promise<boolean> {
  if (work.kind === 'generate' && kind === 'decoder')
    return deepEqual(tokensOf(work.request, model), tokensOf(work.request, model, 1));
  if (work.kind !== 'encode' || kind !== 'encoder' || model.modality !== 'text') return true;
  const old = model.withTokenization(1);
  for (const input of work.inputs)
    if (!deepEqual([...(await model.prepare(input))], [...(await old.prepare(input))])) return false;
  return true;
}
