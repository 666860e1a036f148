import type { Clock } from '../../../lib/base/index.ts';
import {
  arithmeticOf,
  bodyDigest,
  READING_ARITHMETIC,
  type Receipt,
  type ReceiptVerb,
  type SignedReceipt,
} from '../../../network/audit/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import { InferenceUnavailableError, OverloadedError } from '../../inference/index.ts';
import { labelOf, type PredictOptions, predictAnswer } from '../answers.ts';
import { modelNameIn } from '../openai/requests.ts';
import { pretrainedAnswer } from '../pretrained/pretrained-answer.ts';
import type { Usage } from '../pretrained/types.ts';
import type { Answer, Call, SingleServable, TwinServable } from '../types.ts';
import { signedStream, transcribed } from './stream-receipt.ts';

/** Adds the network and the validator's keys, and signs. Undefined while it is not in the charter. */
export type Sign = (
  what: Pick<Receipt, 'model' | 'version' | 'arithmetic' | 'verb' | 'input' | 'output'>,
) => SignedReceipt | undefined;

type SignedCall = Call & { readonly verb: ReceiptVerb };

const UNCOUNTED: Usage = { tokens: () => undefined, firstToken: () => undefined };

/**
 * The answer that a receipt stands for. Its body follows from the version, the verb and the body of the call, and from nothing else:
 * not from the spec, the time or chance. It names the oldest arithmetic that gives it, so that most releases can check it.
 * @throws BadInputError, and what the predictor throws
 */
export async function repeatableAnswer(
  servable: SingleServable,
  call: SignedCall,
  {
    name,
    spec,
    clock,
    usage = UNCOUNTED,
  }: Omit<PredictOptions, 'isSigned'> & { readonly clock: Clock; readonly usage?: Usage },
): Promise<Answer & Pick<Receipt, 'arithmetic'>> {
  if (!('open' in servable)) {
    const answer = await predictAnswer(servable, call, { name, spec, isSigned: true });
    return { ...answer, arithmetic: answer.hasReadCells ? READING_ARITHMETIC : arithmeticOf(1) };
  }
  // OpenAI's answers repeat the name. Owners of a joint network may have different ones.
  const model = { name: call.verb === 'predict' ? name : modelNameIn(call.body), spec: {} };
  const counted: Usage = {
    tokens: (_name, input, output) => usage.tokens(name, input, output),
    firstToken: (_name, seconds) => usage.firstToken(name, seconds),
  };
  const options = { usage: counted, random: () => 0, clock };
  const signed = { ...call, needsReceipt: true };
  const { tokenization = 1, ...answer } = await pretrainedAnswer(servable, model, signed, options);
  // Release 0.3.0 cannot check a stream, whichever tokenization it names.
  const named = answer.events === undefined || tokenization > 1 ? tokenization : (call.tokenization ?? 2);
  return { ...answer, arithmetic: answer.hasReadCells ? READING_ARITHMETIC : arithmeticOf(named) };
}

/**
 * Answers with both copies, and signs only if they agree. Refusals are not signed. A stream is sent while the first copy computes it.
 * @throws as `repeatableAnswer`; InferenceUnavailableError if the copies disagree; OverloadedError
 */
export async function signedAnswer(
  { version, copies, onMismatch }: TwinServable,
  { uid, name, spec }: CharterModel,
  call: SignedCall,
  { sign, usage, clock }: { readonly sign: Sign; readonly usage: Usage; readonly clock: Clock },
): Promise<Answer> {
  const input = bodyDigest(call.body);
  // One after the other: if there is memory for one base only, the second takes the place of the first.
  const { arithmetic, ...first } = await repeatableAnswer(copies[0], call, { name, spec, clock, usage });
  if (first.status !== 200) return first;
  const confirm = async (body: string): Promise<SignedReceipt> => {
    const second = await repeatableAnswer(copies[1], call, { name, clock });
    if (second.status !== 200) throw new OverloadedError(JSON.parse(second.body).error);
    const output = bodyDigest(body);
    const again = bodyDigest((await transcribed(second)).body);
    if (output !== again || arithmetic !== second.arithmetic || input !== bodyDigest(call.body)) {
      onMismatch();
      throw new InferenceUnavailableError(
        `Two copies of model "${name}" gave different answers, and are loaded again.`,
      );
    }
    const receipt = sign({ model: uid, version: labelOf(version), arithmetic, verb: call.verb, input, output });
    if (receipt !== undefined) return receipt;
    throw new InferenceUnavailableError('This validator is not in the charter, and cannot sign.');
  };
  // A validator that checks a receipt needs the transcript, and not the stream.
  const isCheck = call.tokenization !== undefined;
  if (first.events !== undefined && !isCheck) return { ...first, events: signedStream(first.events, confirm) };
  const whole = await transcribed(first);
  return { ...whole, receipt: await confirm(whole.body) };
}
