/** What sleeping fleets need from a pod that runs: it tells which models are asked for, and holds requests while they wake. See ADR 120. */
import { type Clock, sleep } from '../../lib/base/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { errorAnswer } from './answers.ts';
import { followedBy } from './routing/events.ts';
import type { Answer, Call } from './types.ts';

/** A model counts as requested for this long after its last answer, so that several reports name it. */
const RECENT_MS = 15_000;
const POLL_MS = 250;
/** For all models together. Held requests take none of the room for those that can be answered. */
export const MAX_HELD_REQUESTS = 256;
const MAX_HELD_BYTES = 32 * 1024 * 1024;
const NEVER = new AbortController().signal;

export interface DemandOptions {
  readonly answer: (model: CharterModel, call: Call) => Promise<Answer>;
  /** The model as the active charter has it; undefined once it is deleted. */
  readonly model: (uid: string) => CharterModel | undefined;
  /** Whether this pod may not answer for a model, and no neighbour reports that it does. */
  readonly isUnserved: (model: CharterModel) => boolean;
  readonly isDraining: () => boolean;
  /** Called when a model is requested after a pause. */
  readonly onRequested: () => void;
  readonly clock: Clock;
}

export class Demand {
  readonly #options: DemandOptions;
  /** By uid. */
  readonly #requests = new Map<string, { readonly open: Set<Call>; endedAt: number }>();
  #held = 0;
  #heldBytes = 0;

  constructor(options: DemandOptions) {
    this.#options = options;
  }

  /** The uids of the models with an open or a recent request or stream, those with open ones first. */
  requested(): readonly string[] {
    const now = this.#options.clock.monotonic();
    for (const [uid, { open, endedAt }] of this.#requests)
      if (open.size === 0 && now - endedAt >= RECENT_MS) this.#requests.delete(uid);
    return [...this.#requests].toSorted(([, a], [, b]) => b.open.size - a.open.size).map(([uid]) => uid);
  }

  /** Answers the call of a client, whose API key the caller has checked. */
  async answer(model: CharterModel, call: Call): Promise<Answer> {
    const { answer, onRequested, clock } = this.#options;
    // Probes and open pages ask for these, and must wake nothing.
    if (call.verb === 'status' || call.verb === 'metadata') return answer(model, call);
    if (!this.#requests.has(model.uid)) onRequested();
    const requests = this.#requests.get(model.uid) ?? { open: new Set<Call>(), endedAt: 0 };
    this.#requests.set(model.uid, requests);
    requests.open.add(call);
    const end = (): void => {
      if (requests.open.delete(call)) requests.endedAt = clock.monotonic();
    };
    let isStreaming = false;
    try {
      const given = await this.#answerOnceAwake(model, call);
      if (given.events === undefined || call.signal?.aborted) return given;
      isStreaming = true;
      // The client may leave before the first event is read.
      call.signal?.addEventListener('abort', end);
      return { ...given, events: followedBy(given.events, end) };
    } finally {
      if (!isStreaming) end();
    }
  }

  async #answerOnceAwake(model: CharterModel, call: Call): Promise<Answer> {
    const { answer } = this.#options;
    const given = this.#mayBeAsleep(model) ? undefined : await answer(model, call);
    // The last server may have stopped while it was asked.
    if (given !== undefined && !(given.status === 503 && this.#mayBeAsleep(model))) return given;
    return (await this.#hold(model, call)) ?? (await answer(this.#options.model(model.uid) ?? model, call));
  }

  #mayBeAsleep(model: CharterModel | undefined): boolean {
    return model?.spec.serving?.scaleToZero !== undefined && this.#options.isUnserved(model);
  }

  /** Waits until somebody serves the model. @returns the refusal if the request cannot wait that long */
  async #hold({ uid, name, spec }: CharterModel, { body, signal }: Call): Promise<Answer | undefined> {
    const { model, isDraining, clock } = this.#options;
    const asleep = `The pods that answer for model "${name}" are asleep or starting`;
    if (this.#held >= MAX_HELD_REQUESTS || this.#heldBytes + body.length > MAX_HELD_BYTES)
      return errorAnswer(429, `${asleep}, and too many requests wait for them. Try again later.`);
    const end = clock.monotonic() + 1000 * (spec.serving?.scaleToZero?.holdSeconds ?? 0);
    this.#held += 1;
    this.#heldBytes += body.length;
    try {
      while (this.#mayBeAsleep(model(uid))) {
        if (clock.monotonic() >= end || isDraining() || signal?.aborted)
          return errorAnswer(503, `${asleep}. Try again later. Waking needs the operator, and room for the pods.`);
        await sleep(clock, POLL_MS, NEVER);
      }
      return undefined;
    } finally {
      this.#held -= 1;
      this.#heldBytes -= body.length;
    }
  }
}
