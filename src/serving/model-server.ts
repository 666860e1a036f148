import { type Clock, deadline, sleep } from '../base/index.ts';
import { BadInputError } from '../data/index.ts';
import { InferenceUnavailableError, LearnerStoppedError, TrainingDivergedError } from '../learning/index.ts';
import type { CharterModel } from '../membership/index.ts';
import { errorAnswer, labelOf, metadataAnswer, predictAnswer, statusAnswer } from './answers.ts';
import { ServedModel, type ServedModelOptions, type Unavailable } from './served-model.ts';
import type { Answer, Call, Servable } from './types.ts';

/** How long a request waits for a version to be loaded here, before a neighbour is asked. */
const LOAD_WAIT_MS = 3_000;
/** How long a request is retried while no validator can answer it yet. The command line gives up after 15 s. */
const RETRY_FOR_MS = 8_000;
const RETRY_MS = 200;
/** Limits for the requests that are being answered, including those that wait. */
const MAX_REQUESTS = 2048;
const MAX_BODY_BYTES = 32 * 1024 * 1024;

const NEVER = new AbortController().signal;

export interface ModelServerOptions extends ServedModelOptions {
  /** The models of the active charter. */
  readonly models: () => readonly CharterModel[];
  /** The answer of a neighbour; undefined if none can answer. */
  readonly forward: (model: CharterModel, call: Call, signal: AbortSignal) => Promise<Answer | undefined>;
}

/** Answers calls about the models of a network: locally if it can, else through a neighbour. */
export class ModelServer {
  readonly #options: ModelServerOptions;
  readonly #models = new Map<string, ServedModel>();
  #requests = 0;
  #bodyBytes = 0;

  constructor(options: ModelServerOptions) {
    this.#options = options;
  }

  /** Whether no model has been asked lately. */
  get isIdle(): boolean {
    return [...this.#models.values()].every(({ isIdle }) => isIdle);
  }

  /** For reports: the CID of the version that answers here, or `training`; undefined if nothing can. */
  serves(uid: string): string | undefined {
    const model = this.#options.models().find((one) => one.uid === uid);
    const selection = model && this.#served(model).select(model);
    if (selection?.kind === 'ready') return labelOf(selection.servable.version);
    return selection?.kind === 'unloaded' ? selection.version.cid : undefined;
  }

  /** Answers the call of a client. */
  async answer(model: CharterModel, call: Call): Promise<Answer> {
    const answer = await this.#admitted(call, () => this.#answerSomewhere(model, call));
    return answer ?? errorAnswer(503, 'This validator has too many requests. Try again later, or add validators.');
  }

  /** Answers the call of a neighbour, without forwarding it again; undefined if that is not possible. */
  async answerForwarded(uid: string, call: Call): Promise<Answer | undefined> {
    const model = this.#options.models().find((one) => one.uid === uid);
    const answer = model && (await this.#admitted(call, () => this.#answerHere(model, call)));
    return answer === undefined || 'kind' in answer ? undefined : answer;
  }

  /** Follows new versions and frees unused ones. Call it about once a second. */
  refresh(): void {
    const models = new Map(this.#options.models().map((model) => [model.uid, model]));
    for (const [uid, served] of this.#models) {
      const model = models.get(uid);
      if (model !== undefined) served.refresh(model);
      else if (this.#models.delete(uid)) served.unload();
    }
  }

  close(): void {
    for (const served of this.#models.values()) served.unload();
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
    const { clock, models } = this.#options;
    const end = clock.monotonic() + RETRY_FOR_MS;
    for (let model = asked; ; model = models().find(({ uid }) => uid === asked.uid) ?? model) {
      const here = await this.#answerHere(model, call);
      if (!('kind' in here)) return here;
      if (clock.monotonic() >= end) return this.#giveUp(model, call, here);
      const forwarded = await this.#forward(model, call, here, end - clock.monotonic());
      if (forwarded !== undefined) return forwarded;
      if (call.verb === 'status' || !here.isTransient) return this.#giveUp(model, call, here);
      await sleep(clock, RETRY_MS, NEVER);
    }
  }

  /** Asks neighbours, for at most `ms`, and only until the version is loaded here. */
  async #forward(model: CharterModel, call: Call, here: Unavailable, ms: number): Promise<Answer | undefined> {
    const { clock, forward, training } = this.#options;
    // A validator that is training knows the newest age. One that is not may be far behind.
    if (here.status === 404 && training(model.uid)?.learner !== undefined) return undefined;
    const limit = deadline(clock, [], ms);
    void here.loading?.then(() => limit.abort(new Error('the version is loaded here')));
    return forward(model, { ...call, cid: here.cid }, limit.signal).finally(limit.done);
  }

  async #giveUp(model: CharterModel, call: Call, { status, message, fallback }: Unavailable): Promise<Answer> {
    const answer = fallback && (await answerWith(fallback, model, call));
    if (answer !== undefined && !('kind' in answer)) return answer;
    if (call.verb !== 'status' || status === 404) return errorAnswer(status, message);
    return statusAnswer(this.#options.training(model.uid)?.age ?? 0, undefined, message);
  }

  async #answerHere(model: CharterModel, call: Call): Promise<Answer | Unavailable> {
    const served = this.#served(model);
    if (call.verb !== 'status') served.markAsked();
    let selection = served.select(model, call);
    let loading: Promise<void> | undefined;
    if (selection.kind === 'unloaded') {
      if (call.verb === 'status') return statusAnswer(selection.version.age, selection.version.cid);
      loading = selection.load();
      await waitAtMost(loading, LOAD_WAIT_MS, this.#options.clock);
      selection = served.select(model, call);
    }
    if (selection.kind === 'ready') return answerWith(selection.servable, model, call);
    return selection.kind === 'unloaded' ? { ...selection.meanwhile, loading } : selection;
  }

  #served(model: CharterModel): ServedModel {
    const served = this.#models.get(model.uid) ?? new ServedModel(model, this.#options);
    this.#models.set(model.uid, served);
    return served;
  }
}

async function answerWith(servable: Servable, { name }: CharterModel, call: Call): Promise<Answer | Unavailable> {
  const { version } = servable;
  if (call.verb === 'status') return statusAnswer(version.age, labelOf(version));
  if (call.verb === 'metadata') return metadataAnswer(name, servable);
  const cid = 'cid' in version ? version.cid : undefined;
  const unavailable = (message: string, isTransient: boolean) =>
    ({ kind: 'unavailable', status: 503, message, isTransient, cid }) as const;
  try {
    return await predictAnswer(servable, call.body);
  } catch (error) {
    if (error instanceof BadInputError) return { ...errorAnswer(400, error.message), served: labelOf(version) };
    if (error instanceof TrainingDivergedError) return unavailable(error.message, false);
    if (error instanceof InferenceUnavailableError) return unavailable(`${error.message} Try again later.`, true);
    if (error instanceof LearnerStoppedError) {
      return unavailable('The training worker is restarting. Try again in a few seconds.', true);
    }
    throw error;
  }
}

async function waitAtMost(work: Promise<void> | undefined, ms: number, clock: Clock): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const cancel = clock.after(ms, resolve);
  await Promise.race([work, promise]).finally(cancel);
}
