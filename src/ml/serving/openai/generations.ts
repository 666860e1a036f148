import { deadline, type Tokenization } from '../../../lib/base/index.ts';
import { type CompletionPiece, type CompletionRequest, InferenceUnavailableError } from '../../inference/index.ts';
import type { Answering } from '../pretrained/types.ts';
import type { CompletionCall } from './completion-request.ts';
import { ParameterError } from './requests.ts';

/** Choices of one request that are generated at once. The others wait, so that it cannot take all places of a validator. */
const MAX_PARALLEL = 8;
/** These bound the memory of one answer. A generation does not wait for its reader, since it would hold its cache meanwhile. */
const MAX_UNREAD_PIECES = 16_384;
const MAX_LOGPROBS = 100_000;

/** A piece, and the index of its choice. */
export type ChoicePiece = readonly [index: number, piece: CompletionPiece];

/** Generates the choices of one request, and counts their tokens. If one fails, the others are cancelled. */
export class Generations {
  readonly #answering: Answering;
  readonly #n: number;
  /** For each choice of those that start together: resolves with its first piece, and rejects when any choice fails. */
  readonly #begun: readonly PromiseWithResolvers<void>[];
  readonly #unread: ChoicePiece[] = [];
  readonly #tokens = { prompt: 0, completion: 0, reasoning: 0 };
  readonly #cancel: (reason: unknown) => void;
  #cachedTokens: number | undefined;
  #tokenization: Tokenization | undefined;
  #logprobs = 0;
  #unfinished: number;
  #failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  /** Waits for the first pieces, so that a refused stream still gets its status. @throws what the predictor throws */
  static async start(answering: Answering, asked: CompletionCall): Promise<Generations> {
    const generations = new Generations(answering, asked);
    await Promise.all(generations.#begun.map(({ promise }) => promise));
    return generations;
  }

  private constructor(answering: Answering, { requests, n }: CompletionCall) {
    const { call, clock } = answering;
    const { signal, abort, done } = deadline(clock, [call.signal]);
    this.#answering = answering;
    this.#n = n;
    this.#unfinished = requests.length;
    this.#cancel = abort;
    // The order of signed events must not depend on timing.
    const parallel = call.needsReceipt === true ? 1 : MAX_PARALLEL;
    this.#begun = requests.slice(0, parallel).map(() => Promise.withResolvers<void>());
    const waiting = requests.entries();
    const work = async (lane: number): Promise<void> => {
      // Tokenizing holds up all streams, so a prompt that is refused must be tokenized only once.
      if (lane > 0) await this.#begun[0]?.promise;
      for (const [index, request] of waiting)
        if (this.#failure === undefined) await this.#generate(index, request, signal);
    };
    void Promise.all(this.#begun.map((_, lane) => work(lane)))
      .catch((error: unknown) => this.#fail(error))
      .finally(done);
  }

  /** The field `usage`. A prompt counts once, however many choices it has. */
  get usage(): object {
    const { prompt, completion, reasoning } = this.#tokens;
    const cached = this.#answering.call.needsReceipt === true ? undefined : this.#cachedTokens;
    return {
      prompt_tokens: prompt,
      completion_tokens: completion,
      total_tokens: prompt + completion,
      ...(cached !== undefined && { prompt_tokens_details: { cached_tokens: cached } }),
      ...(reasoning > 0 && { completion_tokens_details: { reasoning_tokens: reasoning } }),
    };
  }

  /** Of exact work: the oldest that gives the same for all choices that have begun. */
  get tokenization(): Tokenization | undefined {
    return this.#tokenization;
  }

  /** For one reader. @throws the first error of a generation */
  async *pieces(): AsyncIterable<ChoicePiece> {
    try {
      for (;;) {
        const next = this.#unread.shift();
        if (next !== undefined) yield next;
        else if (this.#failure !== undefined) throw this.#failure.error;
        else if (this.#unfinished === 0) return;
        else
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
      }
    } finally {
      this.#cancel(new Error('nobody reads the answer'));
    }
  }

  async #generate(index: number, request: CompletionRequest, signal: AbortSignal): Promise<void> {
    const { predictor, call } = this.#answering;
    const { logprobs, scoresPrompt } = request.sampling;
    const countsPrompt = index % this.#n === 0;
    let before = { promptTokens: 0, completionTokens: 0 };
    const onPiece = (piece: CompletionPiece): void => {
      const prompt = piece.promptTokens - before.promptTokens;
      const completion = piece.completionTokens - before.completionTokens;
      this.#count(countsPrompt ? prompt : 0, completion);
      // The first piece has the length of the prompt, before the worker scores it.
      if (logprobs !== undefined) this.#logprobs += (1 + logprobs) * (completion + (scoresPrompt ? prompt : 0));
      if (piece.isThought === true) this.#tokens.reasoning += completion;
      if ((piece.tokenization ?? 0) > (this.#tokenization ?? 0)) this.#tokenization = piece.tokenization;
      before = piece;
      // A signed answer has only the fields that earlier releases write.
      this.#add(index, call.needsReceipt === true ? { ...piece, stopText: undefined } : piece);
    };
    const last = await predictor.generate(request, onPiece, { signal, tokenization: call.tokenization });
    if (countsPrompt && last.cachedTokens !== undefined)
      this.#cachedTokens = (this.#cachedTokens ?? 0) + last.cachedTokens;
    this.#unfinished -= 1;
    onPiece(last);
  }

  #count(prompt: number, completion: number): void {
    const { name, usage, clock, startedAt } = this.#answering;
    if (this.#tokens.completion === 0 && completion > 0) usage.firstToken(name, (clock.monotonic() - startedAt) / 1000);
    usage.tokens(name, prompt, completion);
    this.#tokens.prompt += prompt;
    this.#tokens.completion += completion;
  }

  #add(index: number, piece: CompletionPiece): void {
    if (this.#logprobs > MAX_LOGPROBS) {
      const message = `An answer can have ${MAX_LOGPROBS} "logprobs". Ask for fewer tokens, alternatives or choices.`;
      this.#fail(new ParameterError('logprobs', message));
    }
    if (this.#unread.length >= MAX_UNREAD_PIECES)
      this.#fail(new InferenceUnavailableError(`The client is ${MAX_UNREAD_PIECES} tokens behind. Read faster.`));
    if (this.#failure !== undefined) return;
    this.#unread.push([index, piece]);
    this.#begun[index]?.resolve();
    this.#wake?.();
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#cancel(error);
    for (const { reject } of this.#begun) reject(error);
    this.#wake?.();
  }
}
