import type { CharterModel } from '../../network/membership/index.ts';
import { BadInputError } from '../data/index.ts';
import { BaseUnusableError, InferenceUnavailableError, OverloadedError } from '../inference/index.ts';
import { LearnerStoppedError, TrainingDivergedError } from '../learning/index.ts';
import { errorAnswer, labelOf, metadataAnswer, predictAnswer, statusAnswer } from './answers.ts';
import { codeAnswer } from './code/answer.ts';
import { pretrainedAnswer, refusalOf } from './pretrained/pretrained-answer.ts';
import { signedAnswer } from './receipts/answer-twice.ts';
import { isReceiptVerb } from './receipts/signable.ts';
import type { Unavailable } from './selection.ts';
import type { ServedModelOptions } from './served-model.ts';
import type { Answer, Call, Servable } from './types.ts';

/** Answers a call with the weights that were selected for it, or says why they cannot answer now. */
export async function answerWith(
  selected: Servable,
  model: CharterModel,
  call: Call,
  { pretrained, sign, clock }: Pick<ServedModelOptions, 'pretrained' | 'sign' | 'clock'>,
): Promise<Answer | Unavailable> {
  const { version } = selected;
  const { verb } = call;
  if (verb === 'status') return statusAnswer(version.age, labelOf(version));
  const cid = 'cid' in version ? version.cid : undefined;
  const unavailable = (message: string, isTransient: boolean) =>
    ({ kind: 'unavailable', status: 503, message, isTransient, cid }) as const;
  try {
    if ('compute' in selected) return await codeAnswer(selected, model.name, call);
    if ('copies' in selected && isReceiptVerb(verb))
      return await signedAnswer(selected, model, { ...call, verb }, { sign, usage: pretrained.usage, clock });
    const servable = 'copies' in selected ? selected.copies[0] : selected;
    if ('open' in servable) return await pretrainedAnswer(servable, model, call, { ...pretrained, clock });
    return verb === 'metadata' ? metadataAnswer(model.name, servable) : await predictAnswer(servable, call, model);
  } catch (error) {
    if (error instanceof BadInputError) return { ...refusalOf(error), served: labelOf(version) };
    if (error instanceof OverloadedError) return errorAnswer(429, error.message);
    if (error instanceof TrainingDivergedError || error instanceof BaseUnusableError)
      return unavailable(error.message, false);
    if (error instanceof InferenceUnavailableError) return unavailable(`${error.message} Try again later.`, true);
    if (error instanceof LearnerStoppedError) {
      return unavailable('The training worker is restarting. Try again in a few seconds.', true);
    }
    throw error;
  }
}
