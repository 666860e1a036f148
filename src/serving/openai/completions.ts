import { randomUUID } from 'node:crypto';
import { bodyDigest } from '../../audit/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { CompletionPiece } from '../../inference/index.ts';
import { labelOf } from '../answers.ts';
import type { Answering } from '../pretrained/types.ts';
import type { Answer } from '../types.ts';
import { completionCallIn } from './requests.ts';

/** The text of a generation that was not sent yet. Pieces are joined, so a slow reader costs only their text, and delays no generation. */
class Unsent {
  #piece: CompletionPiece | undefined;
  #failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  add(piece: CompletionPiece): void {
    this.#piece = { ...piece, text: (this.#piece?.text ?? '') + piece.text };
    this.#wake?.();
  }

  fail(error: unknown): void {
    this.#failure = { error };
    this.#wake?.();
  }

  /** Waits for a piece. @throws the error of the generation */
  async take(): Promise<CompletionPiece> {
    for (;;) {
      const piece = this.#piece;
      this.#piece = undefined;
      if (piece !== undefined) return piece;
      if (this.#failure !== undefined) throw this.#failure.error;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

/** Answers `POST /v1/completions` and `/v1/chat/completions`. @throws BadInputError, and what the predictor throws */
export async function completionAnswer(answering: Answering, verb: 'completions' | 'chat'): Promise<Answer> {
  const { name, call, version, info, predictor, usage, clock, random, startedAt } = answering;
  const { isStreamed, includesUsage, ...request } = completionCallIn(call.body, verb, random() * 2 ** 32);
  const isSigned = call.needsReceipt === true;
  if (isSigned && verb === 'chat' && info.isChatDated === true) {
    throw new BadInputError(
      `The chat template of model "${name}" has today's date, so its answers cannot be repeated and get no receipts. Use POST /v1/completions.`,
    );
  }
  const unsent = new Unsent();
  let counted = { promptTokens: 0, completionTokens: 0 };
  const onPiece = (piece: CompletionPiece): void => {
    if (counted.completionTokens === 0 && piece.completionTokens > 0)
      usage.firstToken(name, (clock.monotonic() - startedAt) / 1000);
    usage.tokens(name, piece.promptTokens - counted.promptTokens, piece.completionTokens - counted.completionTokens);
    counted = piece;
    unsent.add(piece);
  };
  const ended = predictor.generate(request, onPiece, call).then(onPiece);
  const isChat = verb === 'chat';
  const head = {
    // Every byte of a signed answer follows from the request.
    id: `${isChat ? 'chatcmpl' : 'cmpl'}-${isSigned ? bodyDigest(call.body).slice(0, 32) : randomUUID()}`,
    object: isChat ? `chat.completion${isStreamed ? '.chunk' : ''}` : 'text_completion',
    created: isSigned ? 0 : Math.floor(clock.now() / 1000),
    model: name,
  };
  const answer = { status: 200, served: labelOf(version) };
  if (!isStreamed) {
    await ended;
    const all = await unsent.take();
    const fields = isChat ? { message: { role: 'assistant', content: all.text, refusal: null } } : { text: all.text };
    const body = JSON.stringify({ ...head, choices: choicesOf(fields, all), usage: usageOf(all) });
    return { ...answer, body, tokenization: all.tokenization };
  }
  ended.catch((error: unknown) => unsent.fail(error));
  // A request that is refused gets its status code, since the stream begins only after the first step.
  const first = await unsent.take();
  const chunk = (choices: readonly object[]) => ({ ...head, choices, ...(includesUsage && { usage: null }) });
  async function* events(): AsyncIterable<object> {
    if (isChat) yield chunk(choicesOf({ delta: { role: 'assistant', content: '' } }));
    let piece = first;
    for (; ; piece = await unsent.take()) {
      if (piece.text !== '') yield chunk(choicesOf(isChat ? { delta: { content: piece.text } } : { text: piece.text }));
      if (piece.finishReason !== undefined) break;
    }
    yield chunk(choicesOf(isChat ? { delta: {} } : { text: '' }, piece));
    if (includesUsage) yield { ...chunk([]), usage: usageOf(piece) };
  }
  return { ...answer, body: '', events: events() };
}

const choicesOf = (fields: object, last?: CompletionPiece): readonly object[] => [
  { index: 0, ...fields, logprobs: null, finish_reason: last?.finishReason ?? null },
];

const usageOf = ({ promptTokens, completionTokens }: CompletionPiece): object => ({
  prompt_tokens: promptTokens,
  completion_tokens: completionTokens,
  total_tokens: promptTokens + completionTokens,
});
