import { conflictsOf, servingPolicyOf } from '../../../api/index.ts';
import { RECEIPT_VERBS, type ReceiptVerb } from '../../../network/audit/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { CompletionRequest } from '../../inference/index.ts';
import { completionCallIn } from '../openai/completion-request.ts';
import { objectIn, ParameterError } from '../openai/requests.ts';
import type { Call } from '../types.ts';
import type { Verb } from '../verbs.ts';

/** Which calls get a receipt, and which cannot. Pure. */

export const signsAlways = ({ spec }: Pick<CharterModel, 'spec'>): boolean => spec.serving?.receipts === 'always';

/** Status and metadata describe a model. They compute nothing that could be signed. */
export const isReceiptVerb = (verb: Verb): verb is ReceiptVerb => RECEIPT_VERBS.some((one) => one === verb);

/** Whether the policy selects weights in training, which nobody else could repeat an answer with. */
export const servesTraining = ({ spec }: Pick<CharterModel, 'spec'>): boolean =>
  spec.data !== undefined && servingPolicyOf(spec).kind === 'latest';

export const inTrainingMessage = (name: string): string =>
  `Model "${name}" answers with its weights in training, and only certified versions give receipts. Set serving.version to best, or ask a stored version.`;

/** Refuses a call for a receipt that the spec rules out. @throws BadInputError */
export function checkSignable(model: CharterModel, call: Call): void {
  const { name, spec } = model;
  const [conflict] = conflictsOf('receipts', spec);
  if (conflict !== undefined) throw new BadInputError(`Model "${name}" ${conflict.onRequest}`);
  if (servesTraining(model) && (call.version ?? call.cid) === undefined)
    throw new BadInputError(inTrainingMessage(name));
  if (spec.architecture.pretrained !== undefined) checkRepeatable(call);
}

/** Refuses a call to a pretrained model whose answer would depend on more than its body and the version. @throws BadInputError */
export function checkRepeatable({ verb, body }: Pick<Call, 'verb' | 'body'>): void {
  const request = objectIn(body);
  // Tokenizers treat a character in another way once Node knows it, so two releases would disagree.
  if (hasUnassigned(request)) {
    throw new BadInputError(
      'A request for a receipt cannot have characters that Unicode does not assign. Remove them.',
    );
  }
  if (verb !== 'completions' && verb !== 'chat') return;
  const param = unsignedParameterOf(completionCallIn(body, verb, 0).requests);
  if (param !== undefined) {
    throw new ParameterError(
      param,
      `Tools and JSON formats give no receipts, since another release could choose other tokens. Remove them from "${param}".`,
    );
  }
  if ((request.seed ?? undefined) === undefined && request.temperature !== 0) {
    throw new ParameterError(
      'seed',
      'An answer with a receipt must be repeatable. Set "seed" to any integer, or "temperature" to 0.',
    );
  }
}

function unsignedParameterOf([request]: readonly CompletionRequest[]): string | undefined {
  if (request?.tools !== undefined) return 'tools';
  if (request?.format !== undefined) return 'response_format';
  const messages = request !== undefined && 'messages' in request.prompt ? request.prompt.messages : [];
  return messages.some(({ role, toolCalls }) => role === 'tool' || toolCalls !== undefined) ? 'messages' : undefined;
}

/** Without recursion, since a body can be nested deeply. */
function hasUnassigned(request: object): boolean {
  const left: unknown[] = [request];
  while (left.length > 0) {
    const value = left.pop();
    if (typeof value === 'string' && /\p{Cn}/u.test(value)) return true;
    if (typeof value === 'object' && value !== null) for (const part of Object.values(value)) left.push(part);
  }
  return false;
}
