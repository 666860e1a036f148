import type { Driven } from './loaded-bases.ts';
import { openDriven, type Through } from './pipeline-jobs.ts';
import type { BaseUse, Command, Notice } from './protocol.ts';

/** The models of the worker whose layers are in pipelines, and the passes that the main thread sends through them. */
export class DrivenModels {
  readonly #send: (notice: Notice) => void;
  /** By the CID of the base. */
  readonly #models = new Map<string, Promise<Driven>>();
  readonly #passes = new Map<number, (output: Float32Array) => void>();
  #lastPass = 0;

  constructor(send: (notice: Notice) => void) {
    this.#send = send;
  }

  /** @throws PretrainedError */
  open(use: BaseUse): Promise<Driven> {
    const { cid } = use.base;
    const known = this.#models.get(cid);
    if (known !== undefined) return known;
    const opening = openDriven(use);
    this.#models.set(cid, opening);
    opening.catch(() => this.#models.delete(cid));
    return opening;
  }

  keepOnly(uses: readonly BaseUse[]): void {
    for (const cid of this.#models.keys()) if (!uses.some(({ base }) => base.cid === cid)) this.#models.delete(cid);
  }

  through(job: number, signal: AbortSignal): Through {
    return (request) => {
      signal.throwIfAborted();
      const pass = ++this.#lastPass;
      const { promise, resolve, reject } = Promise.withResolvers<Float32Array>();
      const abort = (): void => reject(signal.reason);
      signal.addEventListener('abort', abort);
      this.#passes.set(pass, resolve);
      this.#send({ kind: 'pass', job, pass, request });
      return promise.finally(() => {
        signal.removeEventListener('abort', abort);
        this.#passes.delete(pass);
      });
    };
  }

  onPassed({ pass, output }: Extract<Command, { kind: 'passed' }>): void {
    this.#passes.get(pass)?.(output);
  }
}
