import type { Clock } from '../../../lib/base/index.ts';
import { startWorker, Thread, type WorkerHandle } from '../../../lib/threads/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Constraint } from '../../pretrained/index.ts';
import type { Command, Vocabulary } from './protocol.ts';

/** For compiling a grammar, and for one mask. */
export const GRAMMAR_MS = 20_000;

export const startGrammarWorker = (workerData: Vocabulary): WorkerHandle =>
  startWorker(new URL('./worker.ts', import.meta.url), { name: 'grammar', heapMb: 128, workerData });

const tooCostly = (what: string, options?: ErrorOptions): Error =>
  new BadInputError(
    `The schema is too complex: the thread for its grammar ${what}. Use fewer alternatives, patterns or bounds of lengths.`,
    options,
  );

/** A worker that serves one grammar at a time. So if it fails, only requests with that grammar do. Calls throw BadInputError. */
export class GrammarThread extends Thread<Command> {
  #nextMatcher = 0;

  constructor(worker: WorkerHandle, clock: Pick<Clock, 'after'>) {
    super(worker, {
      clock,
      stoppedError: tooCostly,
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
  }

  compile(spec: string): Promise<void> {
    return this.call({ kind: 'compile', spec }, { silenceMs: GRAMMAR_MS });
  }

  write(spec: string): Promise<string> {
    return this.call({ kind: 'write', spec }, { silenceMs: GRAMMAR_MS });
  }

  /** Starts following one completion through the grammar. */
  match(): Omit<Constraint, 'shape' | 'grammar'> & Disposable {
    const matcher = this.#nextMatcher++;
    let next: Promise<Int32Array>;
    const advance = (token?: number): void => {
      next = this.call({ kind: 'mask', matcher, token }, { silenceMs: GRAMMAR_MS });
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
