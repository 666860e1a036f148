import { randomUUID } from 'node:crypto';
import { TOKENIZATION } from '../../../lib/base/index.ts';
import { bodyDigest } from '../../../network/audit/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { CompletionPiece } from '../../inference/index.ts';
import { labelOf } from '../answers.ts';
import type { Answering } from '../pretrained/types.ts';
import type { Answer } from '../types.ts';
import { chatChoice, textChoice } from './choices.ts';
import { completionCallIn } from './completion-request.ts';
import { Generations } from './generations.ts';

/** Answers `POST /v1/completions` and `/v1/chat/completions`. @throws BadInputError, and what the predictor throws */
export async function completionAnswer(answering: Answering, verb: 'completions' | 'chat'): Promise<Answer> {
  const { name, call, version, info, clock, random } = answering;
  const asked = completionCallIn(call.body, verb, random() * 2 ** 32);
  const { requests, isStreamed, includesUsage, includesLogprobs } = asked;
  const isSigned = call.needsReceipt === true;
  const isChat = verb === 'chat';
  if (isSigned && isChat && info.isChatDated === true) {
    throw new BadInputError(
      `The chat template of model "${name}" has today's date, so its answers cannot be repeated and get no receipts. Use POST /v1/completions.`,
    );
  }
  const head = {
    // Every byte of a signed answer follows from the request.
    id: `${isChat ? 'chatcmpl' : 'cmpl'}-${isSigned ? bodyDigest(call.body).slice(0, 32) : randomUUID()}`,
    object: isChat ? `chat.completion${isStreamed ? '.chunk' : ''}` : 'text_completion',
    created: isSigned ? 0 : Math.floor(clock.now() / 1000),
    model: answering.id,
  };
  const writers = requests.map((_, index) => (isChat ? chatChoice : textChoice)(index, includesLogprobs));
  const generations = await Generations.start(answering, asked);
  const answer = { status: 200, served: labelOf(version) };
  const usageSoFar = (): object | null => (asked.repeatsUsage && !isSigned ? generations.usage : null);
  // A receipt names the oldest tokenization that gives the same answer. In two cases it names the one that was used instead: if the
  // request has parameters that release 0.4.0 refuses, and if a stream has several prompts, since only the first is tokenized by now.
  const hasNewParameters = requests.some(
    ({ template, sampling }) => (template ?? sampling.ignoresEnd ?? sampling.minTokens) !== undefined,
  );
  const isUnknown = isStreamed && requests.length > asked.n;
  const repeatable = () =>
    isSigned && {
      tokenization: hasNewParameters || isUnknown ? (call.tokenization ?? TOKENIZATION) : generations.tokenization,
    };

  async function* events(): AsyncIterable<object> {
    for await (const [index, piece] of generations.pieces())
      for (const choice of writers[index]?.chunks(piece) ?? [])
        yield { ...head, choices: [choice], ...(includesUsage && { usage: usageSoFar() }) };
    if (includesUsage) yield { ...head, choices: [], usage: generations.usage };
  }
  if (isStreamed) return { ...answer, body: '', events: events(), ...repeatable() };

  const pieces = requests.map((): CompletionPiece[] => []);
  for await (const [index, piece] of generations.pieces()) pieces[index]?.push(piece);
  const choices = writers.map((writer, index) => writer.whole(pieces[index] ?? []));
  return { ...answer, body: JSON.stringify({ ...head, choices, usage: generations.usage }), ...repeatable() };
}
