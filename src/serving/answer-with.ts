import { BadInputError } from '../data/index.ts';
import {
  BaseUnusableError,
  InferenceUnavailableError,
  LearnerStoppedError,
  TrainingDivergedError,
} from '../learning/index.ts';
import type { CharterModel } from '../membership/index.ts';
import { labelOf, metadataAnswer, predictAnswer, statusAnswer } from './answers.ts';
import { pretrainedAnswer, refusalOf } from './pretrained/pretrained-answer.ts';
import type { ServedModelOptions, Unavailable } from './served-model.ts';
import type { Answer, Call, Servable } from './types.ts';

/** Answers a call with the weights that were selected for it, or says why they cannot answer now. */
export async function answerWith(
  servable: Servable,
  model: CharterModel,
  call: Call,
  { pretrained, clock }: Pick<ServedModelOptions, 'pretrained' | 'clock'>,
): Promise<Answer | Unavailable> {
  const { version } = servable;
  if (call.verb === 'status') return statusAnswer(version.age, labelOf(version));
  const cid = 'cid' in version ? version.cid : undefined;
  const unavailable = (message: string, isTransient: boolean) =>
    ({ kind: 'unavailable', status: 503, message, isTransient, cid }) as const;
  try {
    if ('open' in servable) return await pretrainedAnswer(servable, model, call, { ...pretrained, clock });
    return call.verb === 'metadata' ? metadataAnswer(model.name, servable) : await predictAnswer(servable, call.body);
  } catch (error) {
    if (error instanceof BadInputError) return { ...refusalOf(error), served: labelOf(version) };
    if (error instanceof TrainingDivergedError || error instanceof BaseUnusableError)
      return unavailable(error.message, false);
    if (error instanceof InferenceUnavailableError) return unavailable(`${error.message} Try again later.`, true);
    if (error instanceof LearnerStoppedError) {
      return unavailable('The training worker is restarting. Try again in a few seconds.', true);
    }
    throw error;
  }
}
