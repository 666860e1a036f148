import { type Clock, untilAborted } from '../../../lib/base/index.ts';
import type { WorkerHandle } from '../../../lib/threads/index.ts';
import { OverloadedError } from '../errors.ts';
import { GrammarThread } from './grammar-thread.ts';
import type { Vocabulary } from './protocol.ts';

/** More would take the processors from running completions. With one, a slow schema would hold up all new ones. */
const MAX_COMPILING = 2;
export const MAX_WAITING = 32;
/** How long a request waits for a thread. It is refused before its stream has to send a status. */
export const WAIT_MS = 10_000;
/** How long a thread keeps a grammar that is not used. */
export const IDLE_MS = 120_000;

export interface GrammarPoolOptions {
  readonly maxThreads: number;
  readonly clock: Pick<Clock, 'after'>;
  readonly startWorker: (vocabulary: Vocabulary) => WorkerHandle;
}

interface Wanted {
  readonly vocabulary: Vocabulary;
  /** An AnswerSpec as JSON. */
  readonly spec: string;
}

interface Slot extends Wanted {
  readonly thread: GrammarThread;
  readonly compiled: Promise<void>;
  isCompiling: boolean;
  users: number;
  cancelExpiry?: () => void;
}

/**
 * Gives each grammar in use a thread of its own. XGrammar can neither interrupt a compilation nor move its result to another thread, so on a
 * shared thread, one client's schema would stall the streams of others. Requests with equal grammars share one.
 */
export class GrammarPool {
  readonly #options: GrammarPoolOptions;
  /** The least recently used first. */
  readonly #slots = new Set<Slot>();
  readonly #waiting = new Set<Wanted & PromiseWithResolvers<Slot>>();

  constructor(options: GrammarPoolOptions) {
    this.#options = options;
  }

  /** Runs `work` with a thread that has compiled the grammar. @throws BadInputError, OverloadedError, or the signal's reason */
  async using<T>(wanted: Wanted, signal: AbortSignal, work: (thread: GrammarThread) => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    const slot = this.#take(wanted) ?? (await this.#wait(wanted, signal));
    try {
      await untilAborted(slot.compiled, signal);
      return await work(slot.thread);
    } finally {
      this.#release(slot);
    }
  }

  /** Call it after all requests have ended. */
  async close(): Promise<void> {
    await Promise.all([...this.#slots].map((slot) => this.#remove(slot).close()));
  }

  #wait(wanted: Wanted, signal: AbortSignal): Promise<Slot> {
    if (this.#waiting.size >= MAX_WAITING) throw overloaded();
    const waiter = { ...wanted, ...Promise.withResolvers<Slot>() };
    const giveUp = (): void => {
      this.#waiting.delete(waiter);
      waiter.reject(signal.aborted ? signal.reason : overloaded());
    };
    const cancelTimer = this.#options.clock.after(WAIT_MS, giveUp);
    signal.addEventListener('abort', giveUp);
    this.#waiting.add(waiter);
    return waiter.promise.finally(() => {
      cancelTimer();
      signal.removeEventListener('abort', giveUp);
    });
  }

  #take(wanted: Wanted): Slot | undefined {
    for (const slot of this.#slots) if (slot.thread.isStopped) this.#remove(slot);
    const known = [...this.#slots].find(
      ({ vocabulary, spec }) => vocabulary === wanted.vocabulary && spec === wanted.spec,
    );
    const slot = known ?? this.#compile(wanted);
    if (slot === undefined) return undefined;
    this.#remove(slot);
    this.#slots.add(slot);
    slot.users += 1;
    return slot;
  }

  #compile({ vocabulary, spec }: Wanted): Slot | undefined {
    if ([...this.#slots].filter(({ isCompiling }) => isCompiling).length >= MAX_COMPILING) return undefined;
    const thread = this.#freeThread(vocabulary);
    if (thread === undefined) return undefined;
    const slot: Slot = { vocabulary, spec, thread, compiled: thread.compile(spec), isCompiling: true, users: 0 };
    const settle = (): void => {
      slot.isCompiling = false;
      this.#admit();
    };
    slot.compiled.then(settle, settle);
    return slot;
  }

  /** Starting a thread costs more than most compilations, so an idle one is used. It remembers its last grammars. */
  #freeThread(vocabulary: Vocabulary): GrammarThread | undefined {
    const { maxThreads, clock, startWorker } = this.#options;
    const idle = [...this.#slots].filter(({ users }) => users === 0);
    const fitting = idle.find((slot) => slot.vocabulary === vocabulary);
    if (fitting !== undefined) return this.#remove(fitting);
    if (this.#slots.size >= maxThreads) {
      if (idle[0] === undefined) return undefined;
      void this.#remove(idle[0]).close();
    }
    return new GrammarThread(startWorker(vocabulary), clock);
  }

  #release(slot: Slot): void {
    slot.users -= 1;
    if (slot.users === 0 && this.#slots.has(slot)) {
      const end = (): void => void this.#remove(slot).close();
      if (slot.isCompiling) end();
      else slot.cancelExpiry = this.#options.clock.after(IDLE_MS, end);
    }
    this.#admit();
  }

  #admit(): void {
    for (const waiter of this.#waiting) {
      const taken = this.#take(waiter);
      if (taken === undefined) continue;
      this.#waiting.delete(waiter);
      waiter.resolve(taken);
    }
  }

  #remove(slot: Slot): GrammarThread {
    slot.cancelExpiry?.();
    this.#slots.delete(slot);
    return slot.thread;
  }
}

const overloaded = (): Error =>
  new OverloadedError(
    'Too many different schemas and sets of tools are in use. Try again later, or give the validators more memory.',
  );
