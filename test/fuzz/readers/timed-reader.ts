import { type ChildProcess, fork } from 'node:child_process';
import type { DataLimits } from '../../../src/ml/data/files/limits.ts';
import type { TableSpec } from '../../../src/ml/data/table-spec.ts';
import { limit } from '../../time-limits.ts';

/** A data file, and how to read it. */
export interface Input {
  readonly file: Uint8Array;
  readonly labels?: Uint8Array;
  readonly spec?: Partial<TableSpec>;
  readonly limits?: Partial<DataLimits>;
}

/** `refused` is a DataError. `failed` is a bug: any other error, an invalid table, a crash or a hang. */
export interface Outcome {
  readonly kind: 'read' | 'refused' | 'failed';
  readonly text: string;
}

/** What a pod with the default memory limit can spare. */
const HEAP_MIB = 512;

/** Reads files one at a time in a child process, so that a time limit also ends a loop that never yields. */
export class TimedReader {
  #child: ChildProcess | undefined;

  /** @param limitMs time limit on an idle machine */
  read(input: Input, limitMs: number): Promise<Outcome> {
    this.#child ??= fork(new URL('./child.ts', import.meta.url), {
      serialization: 'advanced',
      execArgv: [`--max-old-space-size=${HEAP_MIB}`],
    });
    const child = this.#child;
    return new Promise((resolve) => {
      const settle = (outcome: Outcome): void => {
        clearInterval(timer);
        child.off('message', settle).off('exit', onExit);
        resolve(outcome);
      };
      const fail = (text: string): void => {
        this.close();
        settle({ kind: 'failed', text });
      };
      const onExit = (code: number | null, signal: string | null) => fail(`the reader ended with ${signal ?? code}`);
      const isOver = limit(limitMs);
      const timer = setInterval(() => isOver() && fail(`no result within ${limitMs} ms`), Math.min(limitMs, 500));
      child.on('message', settle).on('exit', onExit);
      child.send(input, (error) => error && fail(`the reader cannot be reached: ${error.message}`));
    });
  }

  close(): void {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }
}
