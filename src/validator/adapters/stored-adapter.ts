import { join } from 'node:path';
import type { Logger } from 'pino';
import type { AdapterPin, Lora } from '../../api/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import {
  checkAdapter,
  downloadFiles,
  openCheckpoint,
  PretrainedError,
  type PretrainedSource,
  readAdapter,
} from '../../ml/pretrained/index.ts';
import { type ProblemReport, RequestError } from '../../network/overlay/index.ts';
import { Retry } from '../pretrained/retry.ts';
import { NoRoomError } from '../volume/budget.ts';

/** Damaged files are found and replaced within this time. */
const SCRUB_MS = 600_000;

export interface StoredAdapterOptions {
  readonly root: string;
  readonly pin: AdapterPin;
  readonly lora: Lora;
  /** The hub or the claim, and then other validators. */
  readonly sources: () => readonly PretrainedSource[];
  /** Why the volume has no room for it. */
  readonly refusal: () => string | undefined;
  readonly monotonic: () => number;
  readonly onChange: () => void;
  readonly log: Logger;
}

/** The existing adapter of one Model on this validator: fetched, verified against its pin, and checked against the base. */
export class StoredAdapter {
  readonly pin: AdapterPin;
  readonly folder: string;
  isGranted = false;
  isReady = false;
  readonly #options: StoredAdapterOptions;
  readonly #retry: Retry;
  readonly #stop = new AbortController();
  #running: Promise<void> | undefined;

  constructor(options: StoredAdapterOptions) {
    this.#options = options;
    this.pin = options.pin;
    this.folder = join(options.root, 'files');
    this.#retry = new Retry(options.monotonic);
  }

  get problem(): ProblemReport | undefined {
    return this.#retry.problem;
  }

  /** Does in the background what is due. @param base the folder of the verified base */
  advance(base: string): void {
    if (!this.#retry.isDue) return;
    this.#running ??= this.#attempt(base).finally(() => {
      this.#running = undefined;
    });
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #attempt(base: string): Promise<void> {
    const { pin, lora, refusal, onChange, log } = this.#options;
    try {
      const why = this.isGranted ? undefined : refusal();
      if (why !== undefined) throw new NoRoomError(why);
      this.isGranted = true;
      await this.#download();
      if (!this.isReady)
        await checkAdapter(await readAdapter({ ...pin, folder: this.folder }), await openCheckpoint(base), lora);
      this.isReady = true;
      this.#retry.reset(SCRUB_MS);
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      this.isReady = false;
      const before = this.problem?.message;
      const { reason, message } = this.#retry.failed(error);
      if (message !== before) log.error({ reason }, message);
    }
    onChange();
  }

  /** @throws the error of the first source, which is the one that the user can fix */
  async #download(): Promise<void> {
    const { root, pin, sources } = this.#options;
    const places = { folder: this.folder, partial: join(root, 'partial') };
    let first: Error | undefined;
    for (const source of sources()) {
      try {
        return await downloadFiles(source, pin, { ...places, signal: this.#stop.signal, onProgress: () => undefined });
      } catch (error) {
        const isOfSource =
          error instanceof PretrainedError || error instanceof RequestError || error instanceof MalformedError;
        if (!isOfSource) throw error;
        first ??= error;
      }
    }
    throw first;
  }
}
