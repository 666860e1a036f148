import type { Clock } from '../../../lib/base/index.ts';
import { startWorker, Thread, type WorkerHandle } from '../../../lib/threads/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Constraint } from '../../pretrained/index.ts';
import { OverloadedError } from '../errors.ts';
import type { Command, Vocabulary } from './protocol.ts';

/** For compiling a grammar, and for one mask. */
export const GRAMMAR_MS = 20_000;
/** A thread that misses the deadline with less than this share of a processor was held up by others, and not by its schema. */
const MIN_CPU_SHARE = 0.8;

export const startGrammarWorker = (workerData: Vocabulary): WorkerHandle =>
  startWorker(new URL('./worker.ts', import.meta.url), { name: 'grammar', heapMb: 128, workerData });

const tooCostly = (what: string, options?: ErrorOptions): Error =>
  new BadInputError(
    `The schema is too complex: the thread for its grammar ${what}. Use fewer alternatives, patterns or bounds of lengths.`,
    options,
  );

const tooBusy = (): Error =>
  new OverloadedError(
    'This validator is too busy to enforce the schema in time. Try again later, or use a simpler one.',
  );

/** A worker that serves one grammar at a time. So if it fails, only requests with that grammar do. Calls throw BadInputError or OverloadedError. */
export class GrammarThread extends Thread<Command> {
  readonly #worker: WorkerHandle;
  readonly #clock: Pick<Clock, 'after'>;
  /** Whether the last slow call has had too little of a processor. */
  #isStarved = false;
  #nextMatcher = 0;

  constructor(worker: WorkerHandle, clock: Pick<Clock, 'after'>) {
    super(worker, {
      clock,
      stoppedError: (what, options) => (this.#isStarved ? tooBusy() : tooCostly(what, options)),
      errors: {
        classes: { TypeError },
        translate: ({ name, message }) => {
          if (name === 'SchemaError') return new BadInputError(message);
          // WebAssembly cannot be trusted after it has aborted.
          void this.close();
          return tooCostly(`failed (${message.slice(0, 100)})`);
        },
      },
    });
    this.#worker = worker;
    this.#clock = clock;
  }

  /**
   * Makes a call with the deadline, and finds out whom to blame if it is missed. With 20 seconds, the worker's processor time is read
   * after 5 and after 15. If it has computed for 8 of these 10 seconds, the schema is too costly. Otherwise the machine is too busy.
   */
  #timed<Result>(command: Command): Promise<Result> {
    const periodMs = GRAMMAR_MS / 2;
    // A worker that has ended refuses to say, and its calls have failed by then.
    const usedMs = async (): Promise<number> => {
      const usage = await this.#worker.cpuUsage?.().catch(() => undefined);
      return usage === undefined ? 0 : (usage.user + usage.system) / 1000;
    };
    let cancel = this.#clock.after(periodMs / 2, () => {
      const before = usedMs();
      this.#isStarved = true;
      cancel = this.#clock.after(periodMs, async () => {
        if ((await usedMs()) - (await before) >= MIN_CPU_SHARE * periodMs) this.#isStarved = false;
      });
    });
    return this.call<Result>(command, { silenceMs: GRAMMAR_MS }).finally(() => {
      cancel();
      this.#isStarved = false;
    });
  }

  compile(spec: string): Promise<void> {
    return this.#timed({ kind: 'compile', spec });
  }

  write(spec: string): Promise<string> {
    return this.#timed({ kind: 'write', spec });
  }

  /** Starts following one completion through the grammar. */
  match(): Omit<Constraint, 'shape' | 'grammar'> & Disposable {
    const matcher = this.#nextMatcher++;
    let next: Promise<Int32Array>;
    const advance = (token?: number): void => {
      next = this.#timed({ kind: 'mask', matcher, token });
      // `mask` reports the error, unless the completion is cancelled before.
      next.catch(() => undefined);
    };
    advance();
    let isReleased = false;
    return {
      mask: () => next,
      // A completion may be cancelled while it waits for a mask.
      advance: (token) => (isReleased ? undefined : advance(token)),
      [Symbol.dispose]: () => {
        isReleased = true;
        this.send({ kind: 'release', matcher });
      },
    };
  }
}
