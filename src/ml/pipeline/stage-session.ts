import { errorMessage, sleep } from '../../lib/base/index.ts';
import { isOfTraining, MAX_TRAINING_CALL_MS } from './messages.ts';
import { HolderSession, type StageLink, type Step } from './stage-link.ts';
import { type KeptSession, StageError, type StageResult } from './types.ts';

/** A second holder is asked when a call has taken this many times as long as usual, */
const PATIENCE = 6;
/** but not sooner than this, */
const MIN_PATIENCE_MS = 2_000;
/** or than this for a call with many tokens that was never measured. */
const FIRST_PATIENCE_MS = 15_000;
/** How long a session that has begun waits for a holder to appear, and how long any waits for one that is busy. */
const NO_HOLDER_MS = 4_000;
const BUSY_MS = 60_000;
const RETRY_MS = 100;
const MAX_RETRY_MS = 15_000;

export interface StageSessionOptions {
  readonly onAnswer: (step: Step, peer: string, result: StageResult, milliseconds: number) => void;
  /** A step was answered by another holder than the one that was asked first. */
  readonly onFailover: () => void;
}

type Outcome = { readonly on: HolderSession } & ({ readonly result: StageResult } | { readonly error: unknown });

/** The session of one sequence or micro-batch in one stage. It stays with its holder, and moves to another if that fails or is slow. */
export class StageSession {
  readonly #link: StageLink;
  readonly #options: StageSessionOptions;
  #current: HolderSession | undefined;

  constructor(link: StageLink, options: StageSessionOptions) {
    this.#link = link;
    this.#options = options;
  }

  /** One step at a time. Its result is used once, however many holders compute it. @throws StageError, or the signal's reason */
  async run(step: Step, signal: AbortSignal): Promise<StageResult> {
    const { clock, name } = this.#link;
    const start = clock.monotonic();
    for (;;) {
      const errors = new Map<string, unknown>();
      const answer = await this.#askEach(step, errors, signal);
      if (answer !== undefined) {
        this.#options.onAnswer(step, answer.on.peer, answer.result, clock.monotonic() - start);
        return answer.result;
      }
      const error = errorOf(name, [...errors.values()]);
      const waited = clock.monotonic() - start;
      const mayPass = [...errors.values()].some((one) => ['busy', 'no-session'].includes(codeOf(one)));
      // To give up would lose all micro-batches of the step. Pauses grow, since each attempt sends the activations again.
      if (mayPass && isOfTraining(step.call) && waited < MAX_TRAINING_CALL_MS) {
        await sleep(clock, Math.min(MAX_RETRY_MS, RETRY_MS + waited / 4), signal);
        continue;
      }
      const limit =
        { busy: BUSY_MS, 'too-large': 0 }[error.code as string] ?? (step.replay().length === 0 ? 0 : NO_HOLDER_MS);
      if (waited >= limit) throw error;
      await sleep(clock, error.code === 'busy' ? RETRY_MS : 5 * RETRY_MS, signal);
    }
  }

  end(): void {
    this.#current?.end();
    this.#current = undefined;
  }

  /** Instead of `end`. */
  keep(): KeptSession | undefined {
    const kept = this.#current?.keep();
    this.#current = undefined;
    return kept;
  }

  /** Asks one holder after another, the next when the last one fails or is late. The first answer counts. */
  async #askEach(step: Step, errors: Map<string, unknown>, signal: AbortSignal) {
    const { holders, layers, clock } = this.#link;
    const running = new Map<HolderSession, Promise<Outcome>>();
    const done = new AbortController();
    const abort = (): void => done.abort(signal.reason);
    signal.throwIfAborted();
    signal.addEventListener('abort', abort);
    const isExcluded = (peer: string) => errors.has(peer) || [...running.keys()].some((on) => on.peer === peer);
    const first = this.#current?.peer;
    try {
      for (let on = this.#resumed(); ; on = undefined) {
        const patience = this.#patience(step, on === undefined);
        const peer = on?.peer ?? holders.choose(layers, step.call.kind, isExcluded, step.shortcut?.peer);
        if (peer !== undefined) {
          const session = on ?? new HolderSession(this.#link, peer);
          running.set(session, outcomeOf(session, session.run(step, done.signal)));
        }
        if (running.size === 0) return undefined;
        const late = Promise.withResolvers<undefined>();
        const cancel = clock.after(patience, () => late.resolve(undefined));
        const outcome = await Promise.race([...running.values(), late.promise]).finally(cancel);
        signal.throwIfAborted();
        if (outcome === undefined) continue;
        running.delete(outcome.on);
        if ('result' in outcome) {
          for (const slow of running.keys()) holders.avoid(layers, slow.peer, 'failed');
          const hasMoved = running.size > 0 || errors.size > 0 || (first ?? outcome.on.peer) !== outcome.on.peer;
          if (hasMoved) this.#options.onFailover();
          this.#current = outcome.on;
          return outcome;
        }
        outcome.on.end();
        errors.set(outcome.on.peer, outcome.error);
        if (!['busy', 'no-session'].includes(codeOf(outcome.error))) holders.avoid(layers, outcome.on.peer, 'failed');
      }
    } finally {
      signal.removeEventListener('abort', abort);
      if (running.size > 0) done.abort();
      for (const session of running.keys()) session.end();
    }
  }

  /** The session so far, unless its holder has left the stage, or has failed a check while another could take over. */
  #resumed(): HolderSession | undefined {
    const { holders, layers } = this.#link;
    const current = this.#current;
    this.#current = undefined;
    if (current === undefined) return undefined;
    const isWanted = holders.has(layers, current.peer) && !holders.isAvoided(layers, current.peer);
    const isUnwanted = (peer: string) => peer === current.peer || holders.isAvoided(layers, peer);
    if (isWanted || holders.choose(layers, 'start', isUnwanted) === undefined) return current;
    current.end();
    return undefined;
  }

  #patience({ call, replay }: Step, needsReplay: boolean): number {
    const { holders, layers } = this.#link;
    const calls = [...(needsReplay ? replay() : []), call];
    // Pieces of a replay take as long as those of a prompt.
    const times = calls.map((one) =>
      holders.fastest(layers, one !== call && one.kind === 'continue' ? 'start' : one.kind),
    );
    if (call.kind !== 'continue' && times.includes(undefined)) return FIRST_PATIENCE_MS;
    return Math.max(MIN_PATIENCE_MS, PATIENCE * times.reduce<number>((sum, time) => sum + (time ?? 0), 0));
  }
}

const outcomeOf = (on: HolderSession, running: Promise<StageResult>): Promise<Outcome> =>
  running.then(
    (result) => ({ on, result }),
    (error: unknown) => ({ on, error }),
  );

const codeOf = (error: unknown): StageError['code'] => (error instanceof StageError ? error.code : 'failed');

/** Why no holder has answered. */
function errorOf(stage: string, errors: readonly unknown[]): StageError {
  const codes = errors.map(codeOf);
  if (codes.includes('busy')) return new StageError('busy', `${stage} is busy. Send fewer requests at a time.`);
  const why = errors.length === 0 ? '' : ` ${errorMessage(errors[0]).slice(0, 300).replace(/\.?$/, '.')}`;
  if (codes.length > 0 && codes.every((code) => code === 'too-large'))
    return new StageError('too-large', `${stage} has no room for this request.${why}`);
  return new StageError('not-here', `${stage} has no holder that answers.${why} See kubectl get ms.`);
}
