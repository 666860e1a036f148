import { servingPolicyOf } from '../../api/index.ts';
import { deadline, sleep } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import { BadInputError } from '../data/index.ts';
import { answerWith } from './answer-with.ts';
import { errorAnswer, labelOf, statusAnswer } from './answers.ts';
import { bytesOf } from './code/tensors.ts';
import { refusalOf } from './pretrained/pretrained-answer.ts';
import { checkSignable, isReceiptVerb, signsAlways } from './receipts/signable.ts';
import { isCompletion } from './routing/conversation.ts';
import { collected } from './routing/events.ts';
import { type Forwarder, isLong } from './routing/forwarder.ts';
import { PRETRAINED_ATTEMPT_MS } from './routing/messages.ts';
import type { Selection, Unavailable } from './selection.ts';
import type { ServedModelOptions } from './served-model.ts';
import { ServedModels } from './served-models.ts';
import type { Answer, Call, Servable } from './types.ts';
import { computesLong, isServable, wrongRoute } from './verbs.ts';
import { isByPolicy, isUnstored, versionNamed, withWarning } from './version-names.ts';
import { waitAtMost } from './wait-at-most.ts';

/** How long a request waits for a version to be loaded here, before a neighbour is asked. */
const LOAD_WAIT_MS = 3_000;
/** How long a request is retried while no validator can answer it yet. The command line gives up after 15 s. */
const RETRY_FOR_MS = 8_000;
/** How long a request is held in all while its version is on its way, here or on a neighbour. */
const MAX_WAIT_MS = 120_000;
const RETRY_MS = 200;
/** The time for a call that the validator makes itself, including the time to load a version. */
const ALONE_MS = 120_000;
/** Attempts of such a call that fail for another reason than that. */
const MAX_ALONE_FAILURES = 3;
/** Limits for the requests that are being answered, including those that wait. */
const MAX_REQUESTS = 2048;
const MAX_BODY_BYTES = 32 * 1024 * 1024;
/** Binary tensors are not parsed, so they take less memory than as much JSON. 64 images of 224 × 224 in FP32 have 37 MiB. */
const TENSOR_BYTES_PER_BYTE = 4;

const BUSY = 'This validator has too many requests. Try again later, or add validators.';
const NEVER = new AbortController().signal;

export interface ModelServerOptions extends ServedModelOptions {
  /** The models of the active charter. */
  readonly models: () => readonly CharterModel[];
  /** Whether a model is known to answer elsewhere or to have answered before a restart, so that a request is worth holding. */
  readonly isExpected?: (model: CharterModel) => boolean;
  /** Whether a neighbour reports that it is loading the served version of a model. */
  readonly isPendingElsewhere?: (model: CharterModel) => boolean;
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

  /** Whether no model has been asked lately, or has loaded a version in advance. */
  get isIdle(): boolean {
    return this.#models.isIdle;
  }

  /** For reports: the CID of the version that answers here and has been loaded, or `training`; undefined if nothing can. */
  serves(uid: string): string | undefined {
    const selection = this.#reported(uid);
    if (selection?.kind === 'unloaded') return selection.isAnnounced ? selection.version.cid : undefined;
    return selection?.kind === 'ready' ? labelOf(selection.servable.version) : undefined;
  }

  /** For reports: whether requests have to wait for the served version, which is on its way. */
  isPending(uid: string): boolean {
    const selection = this.#reported(uid);
    if (selection?.kind === 'unloaded') return selection.isLoading || !selection.isAnnounced;
    return selection?.kind === 'unavailable' && selection.isPending === true;
  }

  /** For reports: whether the model has been asked lately, which keeps its weights loaded. */
  isInUse(model: CharterModel): boolean {
    return this.#models.isInUse(model);
  }

  /** For reports: why the base or the served version of a model cannot be loaded here. */
  problem(uid: string): ProblemReport | undefined {
    const model = this.#model(uid);
    return model && this.#models.problem(model);
  }

  /** For reports: why the version that is to answer cannot be loaded, also while an earlier one answers. */
  whyNotLoaded(model: CharterModel): string | undefined {
    return this.#models.whyNotLoaded(model);
  }

  /** Answers the call of a client. */
  async answer(model: CharterModel, asked: Call): Promise<Answer> {
    const call = this.#completed(model, asked);
    const refusal = refusalFor(model, call);
    if (refusal !== undefined) return refusal;
    const answer = await this.#admitted(call, () => this.#answerSomewhere(model, call));
    if (answer === undefined) return errorAnswer(computesLong(model) ? 429 : 503, BUSY);
    const { version } = call;
    return version !== undefined && isByPolicy(model, call) ? withWarning(answer, model.name, version) : answer;
  }

  /** Answers the call of a neighbour, without forwarding it again; undefined if that is not possible. */
  async streamForwarded(uid: string, asked: Call): Promise<Answer | undefined> {
    const model = this.#model(uid);
    if (model === undefined) return undefined;
    const call = this.#completed(model, asked);
    if (refusalFor(model, call) !== undefined) return undefined;
    const answer = await this.#admitted(call, () => this.#answerHere(model, call));
    if (answer === undefined) return computesLong(model) ? errorAnswer(429, BUSY) : undefined;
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
    this.#models.refresh(this.#options.models().filter(isServable));
  }

  close(): void {
    this.#models.close();
  }

  /** What would answer a request without a version; undefined until the base of a pretrained model has been loaded once. */
  #reported(uid: string): Selection | undefined {
    const model = this.#model(uid);
    if (model === undefined || !isServable(model)) return undefined;
    const selection = this.#models.select(model, { verb: 'status' });
    return this.#models.isUnchecked(model) ? undefined : selection;
  }

  async #admitted<T>({ body, tensors }: Call, answer: () => Promise<T>): Promise<T | undefined> {
    const bytes = body.length + bytesOf(tensors) / TENSOR_BYTES_PER_BYTE;
    if (this.#requests >= MAX_REQUESTS || this.#bodyBytes + bytes > MAX_BODY_BYTES) return undefined;
    this.#requests += 1;
    this.#bodyBytes += bytes;
    try {
      return await answer();
    } finally {
      this.#requests -= 1;
      this.#bodyBytes -= bytes;
    }
  }

  async #answerSomewhere(asked: CharterModel, call: Call): Promise<Answer> {
    const { clock, isExpected, isPendingElsewhere } = this.#options;
    const routed = await this.#route(asked, call);
    if (routed?.status === 200) return routed;
    const latestEnd = clock.monotonic() + MAX_WAIT_MS;
    let end = clock.monotonic() + RETRY_FOR_MS;
    for (let model = this.#latest(asked); ; model = this.#latest(model)) {
      const here = await this.#answerHere(model, call);
      if (!('kind' in here)) return here.status === 429 ? this.#overflow(model, call, here) : here;
      if (call.signal?.aborted === true) return errorAnswer(here.status, here.message);
      const isPending = here.isPending === true || (here.status === 503 && isPendingElsewhere?.(model) === true);
      if (isPending) end = Math.min(latestEnd, clock.monotonic() + RETRY_FOR_MS);
      const left = end - clock.monotonic();
      // The charter may have changed while the request waited for a load.
      const present = this.#latest(model);
      const forwarded = left > 0 || isLong(model, call) ? await this.#forward(present, call, here, left) : undefined;
      if (forwarded !== undefined && forwarded.status !== 429) return forwarded;
      const mayHelp = here.status === 503 && forwarded === undefined;
      const waits = isPending || here.isTransient || (mayHelp && isExpected?.(model) === true);
      const isOver = clock.monotonic() + RETRY_MS >= (isPending ? latestEnd : end);
      if (call.verb === 'status' || !waits || isOver) return this.#giveUp(model, call, here, forwarded);
      await sleep(clock, RETRY_MS, NEVER);
    }
  }

  /** Asks the neighbours that are a better choice than this validator. */
  async #route(model: CharterModel, call: Call): Promise<Answer | undefined> {
    if (this.#prefersNeighbours(model, call)) return this.#forward(model, call, { status: 503 }, RETRY_FOR_MS);
    // Signed answers reuse no prefix, and have weights of their own.
    if (!isCompletion(call) || call.needsReceipt === true) return undefined;
    return this.#options.forwardIfCheaper?.(model, call);
  }

  /** Offers neighbours what this validator has no room for. */
  async #overflow(model: CharterModel, call: Call, busy: Answer): Promise<Answer> {
    const answer = await this.#options.forward(model, call);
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
    const isTooHigh = here.status === 404 && !isUnstored(model, call);
    if (isTooHigh && training(model.uid)?.learner !== undefined) return undefined;
    const sent = { ...call, cid: call.cid ?? here.cid };
    if (isLong(model, call)) return forward(model, sent);
    const limit = deadline(clock, [call.signal], ms);
    void here.loading?.then(() => limit.abort(new Error('the version is loaded here')));
    return forward(model, sent, limit.signal).finally(limit.done);
  }

  /** @param busy the refusal of a neighbour that could answer, but has too many requests */
  async #giveUp(model: CharterModel, call: Call, here: Unavailable, busy: Answer | undefined): Promise<Answer> {
    const { status, message, loading } = here;
    // It is selected again: the weights may have been replaced meanwhile, and nothing would unload the old ones once they are opened.
    const selection = loading && this.#models.select(this.#latest(model), call);
    const answer = selection?.kind === 'ready' ? await this.#answerWith(selection.servable, model, call) : undefined;
    if (answer !== undefined && !('kind' in answer)) return answer;
    if (call.verb !== 'status' || status === 404) return busy ?? errorAnswer(status, message);
    return statusAnswer(this.#options.training(model.uid)?.age ?? 0, undefined, message);
  }

  async #answerHere(model: CharterModel, call: Call): Promise<Answer | Unavailable> {
    let selection = this.#models.select(model, call);
    let loading: Promise<void> | undefined;
    if (selection.kind === 'unloaded') {
      const { version, isAnnounced, meanwhile } = selection;
      if (call.verb === 'status')
        return isAnnounced || call.cid !== undefined ? statusAnswer(version.age, version.cid) : meanwhile;
      loading = selection.load();
      await waitAtMost(loading, LOAD_WAIT_MS, this.#options.clock, call.signal);
      selection = this.#models.select(this.#latest(model), call);
    }
    if (selection.kind === 'ready') return this.#answerWith(selection.servable, model, call);
    return selection.kind === 'unloaded' ? { ...selection.meanwhile, loading } : selection;
  }

  async #answerWith(servable: Servable, model: CharterModel, call: Call): Promise<Answer | Unavailable> {
    const answer = await answerWith(servable, model, call, this.#options);
    if (answer.status !== 400 || !('description' in servable) || !('cid' in servable.version)) return answer;
    if (!this.#models.hasOtherColumns(model, servable.description)) return answer;
    const refusal: { readonly error: string } = JSON.parse(answer.body);
    const { age } = servable.version;
    const error =
      `${refusal.error.replace(/\.$/, '')}. Version ${age} answers, and takes other columns than the data that are trained now. ` +
      `GET /v1/models/${model.name}@${age}/metadata lists them.`;
    return { ...answer, body: JSON.stringify({ ...refusal, error }) };
  }

  /** Adds what follows from the spec and the stored versions: the need for a receipt, and the CID of the version that the call names. */
  #completed(model: CharterModel, asked: Call): Call {
    const call = signsAlways(model) && isReceiptVerb(asked.verb) ? { ...asked, needsReceipt: true } : asked;
    if (call.version === undefined || call.cid !== undefined) return call;
    return { ...call, cid: versionNamed(this.#options.store.list(model.uid), call.version)?.cid };
  }

  /** After a wait. A model of an earlier charter would replace the weights of the present one. */
  #latest(model: CharterModel): CharterModel {
    return this.#model(model.uid) ?? model;
  }

  #model(uid: string): CharterModel | undefined {
    return this.#options.models().find((one) => one.uid === uid);
  }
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
