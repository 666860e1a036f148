import type { Tokenization } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { NamedTensor } from '../../learning/index.ts';
import type { PreparedInput } from '../../pretrained/index.ts';
import type { LoadedEncoder } from './loaded-bases.ts';
import type { Encoded, RawInput } from './protocol.ts';

/** A batch ends at one of these limits, so that other requests get their turn. */
const MAX_BATCH_INPUTS = 128;
const MAX_BATCH_TOKENS = 2048;

export interface EncoderJob {
  readonly encoder: LoadedEncoder;
  readonly adapter: readonly NamedTensor[] | undefined;
  /** Numbers that the encoder gives for each input. */
  readonly width: number;
  readonly inputs: readonly RawInput[];
  readonly tokenization?: Tokenization | undefined;
  readonly signal: AbortSignal;
}

interface Entry extends EncoderJob {
  readonly done: PromiseWithResolvers<Encoded & { readonly values: Float32Array }>;
  /** Indexes of the inputs that are left, sorted by length: a batch of similar lengths needs little padding. */
  readonly left: number[];
  readonly values: Float32Array;
  tokens: number;
}

/** Computes the requests for the same encoder and adapter together. Each has an equal share of a batch, so a small one does not wait for a large one. */
export class EncoderQueue {
  /** The first one chooses the encoder of the next batch. */
  readonly #entries = new Set<Entry>();
  readonly #onBatch: (inputs: number) => void;

  constructor(onBatch: (inputs: number) => void) {
    this.#onBatch = onBatch;
  }

  get hasWork(): boolean {
    return this.#entries.size > 0;
  }

  /** @throws BadInputError, or the signal's reason */
  add(job: EncoderJob): Entry['done']['promise'] {
    const { inputs, width } = job;
    const left = [...inputs.keys()].sort((a, b) => (inputs[a]?.length ?? 0) - (inputs[b]?.length ?? 0));
    const done: Entry['done'] = Promise.withResolvers();
    this.#entries.add({ ...job, done, left, values: new Float32Array(inputs.length * width), tokens: 0 });
    return done.promise;
  }

  /** Computes one batch. Never rejects. */
  async step(): Promise<void> {
    for (const entry of this.#entries) if (entry.signal.aborted) this.#fail(entry, entry.signal.reason);
    const [first] = this.#entries;
    if (first === undefined) return;
    const { encoder, adapter, width } = first;
    const batch = await this.#fill(
      [...this.#entries].filter((one) => one.encoder === encoder && one.adapter === adapter),
    );
    if (batch.length === 0) return;
    const entries = new Set(batch.map(({ entry }) => entry));
    try {
      const values = encoder.session.run(
        batch.map(({ prepared }) => prepared),
        adapter,
      );
      for (const [row, { entry, index }] of batch.entries())
        entry.values.set(values.subarray(row * width, (row + 1) * width), index * width);
    } catch (error) {
      for (const entry of entries) this.#fail(entry, error);
      return;
    }
    this.#onBatch(batch.length);
    for (const entry of entries) {
      this.#entries.delete(entry);
      if (entry.left.length > 0) this.#entries.add(entry);
      else entry.done.resolve({ values: entry.values, width, tokens: entry.tokens });
    }
  }

  /** Takes one input of each request in turn. */
  async #fill(turns: Entry[]) {
    const batch: { readonly entry: Entry; readonly index: number; readonly prepared: PreparedInput }[] = [];
    let tokens = 0;
    for (const entry of turns) {
      if (batch.length >= MAX_BATCH_INPUTS || tokens >= MAX_BATCH_TOKENS) break;
      const index = entry.left.pop();
      if (index === undefined) continue;
      const { encoder, tokenization } = entry;
      const model = tokenization === undefined ? encoder.model : encoder.model.withTokenization(tokenization);
      try {
        const prepared = await model.prepare(entry.inputs[index] ?? '');
        const length = model.modality === 'text' ? prepared.length : model.maxTokens;
        entry.tokens += length;
        tokens += length;
        batch.push({ entry, index, prepared });
        turns.push(entry);
      } catch (error) {
        this.#fail(
          entry,
          error instanceof BadInputError ? new BadInputError(`Input ${index}: ${error.message}`) : error,
        );
      }
    }
    return batch.filter(({ entry }) => this.#entries.has(entry));
  }

  #fail(entry: Entry, error: unknown): void {
    this.#entries.delete(entry);
    entry.done.reject(error);
  }
}
