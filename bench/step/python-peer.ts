import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { installPython, type PythonPackage } from '../learning/processes/install-python.ts';

const ONE_THREAD = { OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1', TF_CPP_MIN_LOG_LEVEL: '3' };

/** A model for both programs, and the number of steps that take about 50 ms. */
export interface Task {
  readonly name: string;
  readonly columns: number;
  readonly steps: number;
}

/** A Python program that trains the same models. It gets tasks as lines of JSON, and answers with the CPU seconds that the steps took. */
export class PythonPeer {
  readonly #tasks: Writable;
  readonly #answers: AsyncIterator<string>;

  constructor(uses: PythonPackage, script: string) {
    const { stdin, stdout } = spawn(installPython(uses), [join(import.meta.dirname, script)], {
      env: { ...process.env, ...ONE_THREAD, PYTHONPATH: join(import.meta.dirname, '..'), PYTHONDONTWRITEBYTECODE: '1' },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#tasks = stdin;
    this.#answers = createInterface({ input: stdout })[Symbol.asyncIterator]();
  }

  /** Steps per second of CPU time. */
  async speed(task: Task, rows: number): Promise<number> {
    this.#tasks.write(`${JSON.stringify({ ...task, rows })}\n`);
    const { value, done } = await this.#answers.next();
    if (done === true) throw new Error('The Python program ended without an answer (see above)');
    return task.steps / Number(value);
  }

  close(): void {
    this.#tasks.end();
  }
}
