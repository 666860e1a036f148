import { servingPolicyOf } from '../../api/index.ts';
import { deadline, sleep } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import { BadInputError } from '../data/index.ts';
import { answerWith } from './answer-with.ts';
import { errorAnswer, labelOf, statusAnswer } from './answers.ts';
import { refusalOf } from './pretrained/pretrained-answer.ts';
import { checkSignable, isReceiptVerb, signsAlways } from './receipts/signable.ts';
import { isCompletion } from './routing/conversation.ts';
import { collected } from './routing/events.ts';
import { type Forwarder, isLong } from './routing/forwarder.ts';
import { PRETRAINED_ATTEMPT_MS } from './routing/messages.ts';
import type { Selection, ServedModelOptions, Unavailable } from './served-model.ts';
import { isPretrained, ServedModels } from './served-models.ts';
import type { Answer, Call, Servable } from './types.ts';
import { wrongRoute } from './verbs.ts';
import { waitAtMost } from './wait-at-most.ts';

/** How long a request waits for a version to be loaded here, before a neighbour is asked. */
const LOAD_WAIT_MS = 3_000;
/** How long a request is retried while no validator can answer it yet. The command line gives up after 15 s. */
const RETRY_FOR_MS = 8_000;
const RETRY_MS = 200;
/** The time for a call that the validator makes itself, including the time to load a version. */
const ALONE_MS = 120_000;
/** Attempts of such a call that fail for another reason than that. */
const MAX_ALONE_FAILURES = 3;
/** Limits for the requests that are being answered, including those that wait. */
const MAX_REQUESTS = 2048;
const MAX_BODY_BYTES = 32 * 1024 * 1024;

const BUSY = 'This validator has too many requests. Try again later, or add validators.';
const NEVER = new AbortController().signal;

export interface ModelServerOptions extends ServedModelOptions {
  /** The models of the active charter. */
  readonly models: () => readonly CharterModel[];
  /** Whether a model is known to answer elsewhere or to have answered before a restart, so that a request is worth holding. */
  readonly isExpected?: (model: CharterModel) => boolean;
  readonly forward: Forwarder['forward'];
  /** The answer of a neighbour for which a completion is cheaper; undefined if there is none. */
  readonly forwardIfCheaper?: (model: CharterModel, call: Call) => Promise<Answer | undefined>;
}

/** Answers calls about the models of a network: locally, or through a neighbour if that is cheaper or the only way. */
export class ModelServer {
  readonly #options: ModelServerOptions;
  readonly #models: ServedModels;
  #requests = 0;
  #bodyBytes = 0;

  constructor(options: ModelServerOptions) {
    this.#options = options;
    this.#models = new ServedModels(options);
  }

  /** Whether no model has been asked lately. */
  get isIdle(): boolean {
    return this.#models.isIdle;
  }

  /** For reports: the CID of the version that answers here, or `training`; undefined if nothing can. */
  serves(uid: string): string | undefined {
    const model = this.#model(uid);
    const selection = model && this.#models.select(model, { verb: 'status' });
    if (model === undefined || selection === undefined || this.#models.isUnchecked(model)) return undefined;
    if (selection.kind === 'unloaded') return selection.version.cid;
    const servable = servableOf(selection);
    return servable && labelOf(servable.version);
  }

  /** For reports: whether the model has been asked lately, which keeps its weights loaded. */
  isInUse(model: CharterModel): boolean {
    return this.#models.isInUse(model);
  }

  /** For reports: why the base of a pretrained model cannot be loaded here. */
  problem(uid: string): ProblemReport | undefined {
    const model = this.#model(uid);
    return model && this.#models.problem(model);
  }

  /** Answers the call of a client. */
  async answer(model: CharterModel, asked: Call): Promise<Answer> {
    const call = withReceiptFor(model, asked);
    const refusal = refusalFor(model, call);
    if (refusal !== undefined) return refusal;
    const answer = await this.#admitted(call, () => this.#answerSomewhere(model, call));
    return answer ?? errorAnswer(isPretrained(model) ? 429 : 503, BUSY);
  }

  /** Answers the call of a neighbour, without forwarding it again; undefined if that is not possible. */
  async streamForwarded(uid: string, asked: Call): Promise<Answer | undefined> {
    const model = this.#model(uid);
    if (model === undefined) return undefined;
    const call = withReceiptFor(model, asked);
    if (refusalFor(model, call) !== undefined) return undefined;
    const answer = await this.#admitted(call, () => this.#answerHere(model, call));
    if (answer === undefined) return isPretrained(model) ? errorAnswer(429, BUSY) : undefined;
    return 'kind' in answer ? undefined : answer;
  }

  /** The same in one piece, also for a stream. */
  async answerForwarded(uid: string, call: Call): Promise<Answer | undefined> {
    // After this time the sender no longer waits.
    const limit = deadline(this.#options.clock, [call.signal], PRETRAINED_ATTEMPT_MS);
    try {
      const answer = await this.streamForwarded(uid, { ...call, signal: limit.signal });
      return answer && (await collected(answer));
    } finally {
      limit.done();
    }
  }

  /** Answers a call of this validator itself. It waits for the version to be loaded, and asks no neighbour. */
  async answerAlone(uid: string, call: Call): Promise<Answer | undefined> {
    const { clock } = this.#options;
    const model = this.#model(uid);
    if (model === undefined || refusalFor(model, call) !== undefined) return undefined;
    const { signal, done } = deadline(clock, [call.signal], ALONE_MS);
    try {
      for (let failures = 0; !signal.aborted && failures < MAX_ALONE_FAILURES; await sleep(clock, RETRY_MS, NEVER)) {
        const here = await this.#admitted(call, () => this.#answerHere(this.#latest(model), { ...call, signal }));
        if (here === undefined || !('kind' in here)) return here;
        if (!here.isTransient) break;
        if (here.loading === undefined) failures += 1;
      }
      return undefined;
    } finally {
      done();
    }
  }

  /** Follows new versions and frees unused ones. Call it about once a second. */
  refresh(): void {
    this.#models.refresh(this.#options.models());
  }

  close(): void {
    this.#models.close();
  }

  async #admitted<T>({ body }: Call, answer: () => Promise<T>): Promise<T | undefined> {
    if (this.#requests >= MAX_REQUESTS || this.#bodyBytes + body.length > MAX_BODY_BYTES) return undefined;
    this.#requests += 1;
    this.#bodyBytes += body.length;
    try {
      return await answer();
    } finally {
      this.#requests -= 1;
      this.#bodyBytes -= body.length;
    }
  }

  async #answerSomewhere(asked: CharterModel, call: Call): Promise<Answer> {
    const { clock } = this.#options;
    const routed = await this.#route(asked, call);
    if (routed?.status === 200) return routed;
    const end = clock.monotonic() + RETRY_FOR_MS;
    for (let model = this.#latest(asked); ; model = this.#latest(model)) {
      const here = await this.#answerHere(model, call);
      if (!('kind' in here)) return here.status === 429 ? this.#overflow(model, call, here) : here;
      if (call.signal?.aborted === true) return errorAnswer(here.status, here.message);
      const left = end - clock.monotonic();
      const forwarded = left > 0 || isLong(model, call) ? await this.#forward(model, call, here, left) : undefined;
      if (forwarded !== undefined && forwarded.status !== 429) return forwarded;
      const mayHelp = here.status === 503 && here.fallback === undefined && forwarded === undefined;
      const waits = here.isTransient || (mayHelp && this.#options.isExpected?.(model) === true);
      const isLast = call.verb === 'status' || !waits || clock.monotonic() + RETRY_MS >= end;
      if (isLast) return this.#giveUp(model, call, here, forwarded);
      await sleep(clock, RETRY_MS, NEVER);
    }
  }

  /** Asks the neighbours that are a better choice than this validator. */
  async #route(model: CharterModel, call: Call): Promise<Answer | undefined> {
    if (this.#prefersNeighbours(model, call)) return this.#forward(model, call, { status: 503 }, RETRY_FOR_MS);
    // Signed answers reuse no prefix, and have weights of their own.
    if (!isCompletion(call) || call.needsReceipt === true) return undefined;
    return this.#options.forwardIfCheaper?.(model, withPin(model, call));
  }

  /** Offers neighbours what this validator has no room for. */
  async #overflow(model: CharterModel, call: Call, busy: Answer): Promise<Answer> {
    const answer = await this.#options.forward(model, withPin(model, call));
    return answer?.status === 200 ? answer : busy;
  }

  /** The first load of a base can take minutes, and the last weights of a stopped learner fall behind those of others. */
  #prefersNeighbours(model: CharterModel, call: Call): boolean {
    const isUnchecked = this.#models.isUnchecked(model);
    if (!isUnchecked && this.#options.training(model.uid)?.last === undefined) return false;
    if (call.version !== undefined || servingPolicyOf(model.spec).kind === 'pinned') return false;
    const selection = this.#models.select(model, call);
    return isUnchecked || (selection.kind === 'ready' && 'training' in selection.servable.version);
  }

  /** Asks neighbours. A short call waits for at most `ms`, and only until the version is loaded here. */
  async #forward(
    model: CharterModel,
    call: Call,
    here: Pick<Unavailable, 'status' | 'cid' | 'loading'>,
    ms: number,
  ): Promise<Answer | undefined> {
    const { clock, forward, training } = this.#options;
    // A validator that is training knows the newest age. One that is not may be far behind.
    if (here.status === 404 && training(model.uid)?.learner !== undefined) return undefined;
    const sent = { ...call, cid: here.cid };
    if (isLong(model, call)) return forward(model, sent);
    const limit = deadline(clock, [call.signal], ms);
    void here.loading?.then(() => limit.abort(new Error('the version is loaded here')));
    return forward(model, sent, limit.signal).finally(limit.done);
  }

  /** @param busy the refusal of a neighbour that could answer, but has too many requests */
  async #giveUp(model: CharterModel, call: Call, here: Unavailable, busy: Answer | undefined): Promise<Answer> {
    const { status, message, fallback, loading } = here;
    // It is selected again: the weights may have been replaced meanwhile, and nothing would unload the old ones once they are opened.
    const servable = (fallback ?? loading) && servableOf(this.#models.select(this.#latest(model), call));
    const answer = servable && (await answerWith(servable, model, call, this.#options));
    if (answer !== undefined && !('kind' in answer)) return answer;
    if (call.verb !== 'status' || status === 404) return busy ?? errorAnswer(status, message);
    return statusAnswer(this.#options.training(model.uid)?.age ?? 0, undefined, message);
  }

  async #answerHere(model: CharterModel, call: Call): Promise<Answer | Unavailable> {
    let selection = this.#models.select(model, call);
    let loading: Promise<void> | undefined;
    if (selection.kind === 'unloaded') {
      if (call.verb === 'status') return statusAnswer(selection.version.age, selection.version.cid);
      loading = selection.load();
      await waitAtMost(loading, LOAD_WAIT_MS, this.#options.clock);
      selection = this.#models.select(this.#latest(model), call);
    }
    if (selection.kind === 'ready') return this.#answerWith(selection.servable, model, call);
    return selection.kind === 'unloaded' ? { ...selection.meanwhile, loading } : selection;
  }

  async #answerWith(servable: Servable, model: CharterModel, call: Call): Promise<Answer | Unavailable> {
    const answer = await answerWith(servable, model, call, this.#options);
    const other = answer.status === 400 ? this.#models.alternative(model, call, servable) : undefined;
    const second = other && (await answerWith(other, model, call, this.#options));
    return second?.status === 200 ? second : answer;
  }

  /** After a wait. A model of an earlier charter would replace the weights of the present one. */
  #latest(model: CharterModel): CharterModel {
    return this.#model(model.uid) ?? model;
  }

  #model(uid: string): CharterModel | undefined {
    return this.#options.models().find((one) => one.uid === uid);
  }
}

const withReceiptFor = (model: CharterModel, call: Call): Call =>
  signsAlways(model) && isReceiptVerb(call.verb) ? { ...call, needsReceipt: true } : call;

/** A neighbour may not know of a rollback yet. */
function withPin({ spec }: CharterModel, call: Call): Call {
  const policy = servingPolicyOf(spec);
  return policy.kind === 'pinned' && call.version === undefined ? { ...call, cid: policy.cid } : call;
}

/** The answer to a call that no validator takes. */
function refusalFor(model: CharterModel, call: Call): Answer | undefined {
  const wrong = wrongRoute(model, call.verb, call.needsReceipt);
  if (wrong !== undefined) return errorAnswer(400, wrong);
  try {
    if (call.needsReceipt === true && isReceiptVerb(call.verb)) checkSignable(model, call);
    return undefined;
  } catch (error) {
    if (error instanceof BadInputError) return refusalOf(error);
    throw error;
  }
}

/** What can answer without waiting. */
function servableOf(selection: Selection): Servable | undefined {
  if (selection.kind === 'ready') return selection.servable;
  return (selection.kind === 'unloaded' ? selection.meanwhile : selection).fallback;
}
