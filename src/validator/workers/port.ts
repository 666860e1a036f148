import { PORTS } from '../../api/index.ts';
import { listenForWorkers, type WorkerListener, type WorkerListenerOptions } from '../../network/overlay/index.ts';

/** Where a validator listens for workers, given the address of its internal node. Port 0 stays. */
export const workersAddress = (internal: string): string =>
  internal.replace(/\/tcp\/([1-9]\d*)/, (_, port) => `/tcp/${Number(port) + PORTS.workers - PORTS.p2p}`);

/** The port for workers. It is closed while no Model admits any. */
export class WorkerPort {
  /** Why it is not open. */
  problem: string | undefined;
  readonly #options: WorkerListenerOptions;
  #listener: WorkerListener | undefined;

  constructor(options: WorkerListenerOptions) {
    this.#options = options;
  }

  /** Never rejects. Call it again to retry, but not while a call is running. */
  async open(): Promise<void> {
    const { listen, log } = this.#options;
    if (this.#listener !== undefined) return;
    try {
      this.#listener = await listenForWorkers(this.#options);
      this.problem = undefined;
      log.info({ listen }, 'listens for workers');
    } catch (error) {
      if (this.problem === undefined) log.error({ listen, err: error }, 'cannot listen for workers, will keep trying');
      this.problem = `The validator cannot listen on ${listen}. Check that the port is free, and see its log.`;
    }
  }

  async close(): Promise<void> {
    await this.#listener?.[Symbol.asyncDispose]();
    this.#listener = undefined;
  }
}
