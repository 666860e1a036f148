import { createHash } from 'node:crypto';
import type { Logger } from 'pino';
import { type LayerSizes, type Pretrained, type PretrainedPin, trainsAlike } from '../../api/index.ts';
import { checkSettings, inspectCheckpoint, type PretrainedSource } from '../../ml/pretrained/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import { Retry } from './retry.ts';

/** Validators disagree if a branch has moved between their requests. So they ask again while there is no pin. */
const ASK_AGAIN_MS = 60_000;
/** Hashing a claim again takes at most this share of the time. */
const MAX_ASKING_SHARE = 0.05;

/** Names the files of a pin, whichever commit they are from. */
export const keyOf = ({ files }: PretrainedPin): string =>
  createHash('sha256')
    .update(JSON.stringify(files.map(({ path, bytes, digest }) => [path, bytes, digest])))
    .digest('hex');

export interface PretrainedModelOptions {
  readonly source: (pretrained: Pretrained, uid: string) => PretrainedSource;
  readonly monotonic: () => number;
  readonly onChange: () => void;
  readonly log: Logger;
}

/** A Model with `architecture.pretrained`, until a field changes that training reads: the search for its files, and whether they can do what its spec asks. */
export class PretrainedModel {
  /** As in the newest charter. */
  model: CharterModel;
  readonly pretrained: Pretrained;
  /** What this validator has found on the hub or in the claim. */
  found: PretrainedPin | undefined;
  /** The files of a claim that most of the stake has found. They are used until the operator pins them. */
  agreed: PretrainedPin | undefined;
  /** Whether its files have a chat template. Known once they are inspected. */
  canChat = false;
  /** Known then too. */
  sizes: LayerSizes | undefined;
  readonly #options: PretrainedModelOptions;
  readonly #search: Retry;
  readonly #inspection: Retry;
  readonly #stop = new AbortController();
  #inspected: string | undefined;
  #searching: Promise<void> | undefined;
  #inspecting: Promise<void> | undefined;

  constructor(model: CharterModel, pretrained: Pretrained, options: PretrainedModelOptions) {
    this.model = model;
    this.pretrained = pretrained;
    this.#options = options;
    this.#search = new Retry(options.monotonic);
    this.#inspection = new Retry(options.monotonic);
  }

  get pin(): PretrainedPin | undefined {
    return this.model.pin ?? this.agreed;
  }

  get problem(): ProblemReport | undefined {
    return this.pin === undefined ? this.#search.problem : this.#inspection.problem;
  }

  /** Whether what was found and checked here also holds for the model of another charter. */
  covers({ generation, spec }: CharterModel): boolean {
    return generation === this.model.generation || trainsAlike(spec, this.model.spec);
  }

  /** Takes a model that it covers from a newer charter. */
  follow(model: CharterModel): void {
    this.model = model;
    if (model.pin === undefined) return;
    // The operator withdraws a pin if the files of a claim have changed. They are then looked for again.
    this.found = undefined;
    this.agreed = undefined;
    this.#search.reset();
  }

  /** Looks for the files in the background, if that is due. */
  search(): void {
    const { source, monotonic } = this.#options;
    if (this.pin !== undefined || !this.#search.isDue) return;
    this.#searching ??= this.#attempt(this.#search, async () => {
      const begun = monotonic();
      this.found = await source(this.pretrained, this.model.uid).pin({
        check: (checkpoint) => checkSettings(checkpoint, this.model.spec),
        signal: this.#stop.signal,
      });
      this.#search.reset(Math.max(ASK_AGAIN_MS, (monotonic() - begun) / MAX_ASKING_SHARE));
    }).finally(() => {
      this.#searching = undefined;
    });
  }

  isInspected(folder: string): boolean {
    return this.#inspected === folder;
  }

  /** Checks verified files against the spec in the background, once. */
  inspect(folder: string): void {
    if (this.isInspected(folder) || !this.#inspection.isDue) return;
    this.#inspecting ??= this.#attempt(this.#inspection, async () => {
      const { chat, sizes } = await inspectCheckpoint(folder, this.model.spec);
      this.canChat = chat === true;
      this.sizes = sizes;
      this.#inspected = folder;
      this.#inspection.reset();
    }).finally(() => {
      this.#inspecting = undefined;
    });
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#searching, this.#inspecting]);
  }

  async #attempt(retry: Retry, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      const before = retry.problem?.message;
      const { reason, message } = retry.failed(error);
      if (message !== before) this.#options.log.error({ model: this.model.name, reason }, message);
    }
    this.#options.onChange();
  }
}
