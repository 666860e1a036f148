/** A model keeps the tokens of release 0.3.0 for as long as it keeps the split of that release; see docs/adr/0043. */
import { isDeepStrictEqual } from 'node:util';
import { ENCODER_TOKENIZATION, type Tokenization } from '../../../lib/base/index.ts';
import {
  BadInputError,
  isInheritedSplit,
  type RawExamples,
  type SafeText,
  type SplitBasis,
  safe,
} from '../../data/index.ts';
import type { EncoderModel } from '../../pretrained/index.ts';
import type { EngineOptions } from './prepared.ts';
import { pulledOf } from './restore.ts';

/** Limits the time that a start takes if all embeddings are kept. */
const MAX_COMPARED_TEXTS = 10_000;

export const tokenizationFor = (split: SplitBasis | undefined): Tokenization =>
  isInheritedSplit(split) ? 1 : ENCODER_TOKENIZATION;

/** A language model gets version 3 from its spec, or from the adapter that it restores. See ADR 123. */
export const decoderTokenization = (options: Pick<EngineOptions, 'model' | 'start' | 'split'>): Tokenization =>
  (options.model.spec.data.tokenization ?? pulledOf(options)?.description.tokenization) === 3
    ? 3
    : tokenizationFor(options.split);

export const OLD_TOKENS_NOTE = safe`Some rows are still learned with the wrong tokens of release 0.4.0, or without their thoughts. Once all validators are upgraded, set data.tokenization to 3.`;

export const INHERITED_TOKENS_NOTE = safe`Some rows are still learned with the wrong tokens of release 0.3.0. Once all validators are upgraded, add or remove a row, or create the Model again.`;

/** The note, if the model gives one of the first texts other tokens than serving does. */
export async function inheritedTokensNotes(model: EncoderModel, examples: RawExamples): Promise<readonly SafeText[]> {
  if (model.modality !== 'text' || model.tokenization === ENCODER_TOKENIZATION) return [];
  const current = model.withTokenization(ENCODER_TOKENIZATION);
  for (let row = 0; row < Math.min(examples.rows, MAX_COMPARED_TEXTS); row++) {
    const text = await examples.read(row);
    if (await differ(async () => [await model.prepare(text), await current.prepare(text)]))
      return [INHERITED_TOKENS_NOTE];
  }
  return [];
}

/** Whether two tokenizations of a row differ. They do if one refuses it. */
export async function differ(both: () => Promise<readonly [unknown, unknown]>): Promise<boolean> {
  try {
    return !isDeepStrictEqual(...(await both()));
  } catch (error) {
    if (error instanceof BadInputError) return true;
    throw error;
  }
}
