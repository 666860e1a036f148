import type { LayerRange } from '../../api/index.ts';
import type { Clock } from '../../lib/base/index.ts';
import type { Holders } from './holders.ts';
import { areFinite } from './messages.ts';
import { type KeptSession, type StageCall, StageError, type StageRequest, type StageResult } from './types.ts';

/** A call, and what is needed to make it to any holder. */
export interface Step {
  readonly call: StageCall;
  /** The calls that bring a holder without the session to where this one can follow. */
  readonly replay: () => readonly StageCall[];
  /** A holder that may have what the replay would compute, and the call that then replaces both. */
  readonly shortcut?: { readonly peer: string; readonly call: StageCall } | undefined;
  /** The lengths of the arrays in its result. */
  readonly lengths: readonly number[];
}

/** How one stage of one model is reached. */
export interface StageLink {
  readonly model: string;
  readonly layers: LayerRange;
  /** Such as `Stage 1 (layers 10-19)`. */
  readonly name: string;
  readonly holders: Holders;
  readonly clock: Clock;
  /** @throws StageError, or any error if the holder cannot be reached */
  readonly send: (peer: string, request: StageRequest, signal: AbortSignal) => Promise<StageResult>;
  readonly nextSession: () => number;
}

/** A session of a stage on one holder. */
export class HolderSession {
  readonly peer: string;
  readonly #link: StageLink;
  readonly #session: number;
  #isNew = true;
  #hasState = false;

  constructor(link: StageLink, peer: string) {
    this.#link = link;
    this.peer = peer;
    this.#session = link.nextSession();
    link.holders.countSession(link.layers, peer, 1);
  }

  /** Makes the call of a step, after its replay if this is the first. @throws the errors of `send` */
  async run({ call, replay, shortcut, lengths }: Step, signal: AbortSignal): Promise<StageResult> {
    const isNew = this.#isNew;
    this.#isNew = false;
    if (isNew && shortcut?.peer === this.peer) {
      try {
        return await this.#checked(shortcut.call, lengths, signal);
      } catch (error) {
        if (!(error instanceof StageError) || error.code !== 'no-session') throw error;
      }
    }
    for (const earlier of isNew ? replay() : []) await this.#send(earlier, signal);
    return this.#checked(call, lengths, signal);
  }

  /** Call either this or `keep`, once. */
  end(): void {
    this.#link.holders.countSession(this.#link.layers, this.peer, -1);
    this.#sendEnd({ kind: 'end' });
  }

  keep(): KeptSession {
    this.#link.holders.countSession(this.#link.layers, this.peer, -1);
    this.#sendEnd({ kind: 'end', isKept: true });
    return { peer: this.peer, session: this.#session, free: () => this.#sendEnd({ kind: 'end' }) };
  }

  async #checked(call: StageCall, lengths: Step['lengths'], signal: AbortSignal): Promise<StageResult> {
    const { holders, layers, clock } = this.#link;
    const start = clock.monotonic();
    const result = await this.#send(call, signal);
    const fits = result.length === lengths.length && result.every(({ length }, at) => length === lengths[at]);
    if (!fits || !result.every(areFinite))
      throw new StageError('failed', 'Its result has a wrong size, or a number that is not finite.');
    holders.measured(layers, this.peer, call.kind, clock.monotonic() - start);
    if (call.kind === 'backward') this.#hasState = false;
    return result;
  }

  #sendEnd(call: StageCall): void {
    // A session that this does not reach expires.
    if (this.#hasState) this.#send(call, new AbortController().signal).catch(() => undefined);
  }

  async #send(call: StageCall, signal: AbortSignal): Promise<StageResult> {
    signal.throwIfAborted();
    const { model, layers, send } = this.#link;
    this.#hasState ||=
      call.kind === 'start' || call.kind === 'continue' || (call.kind === 'forward' && call.isTraining);
    return send(this.peer, { model, layers, session: this.#session, call }, signal);
  }
}
