import { EncoderScheduler } from '../scheduler/encoder-scheduler.ts';
import { type EncoderInput, encoderInputOf } from '../tokens.ts';
import type { LoadedEncoder } from './loaded-bases.ts';
import type { EncoderJob, EncoderOutput } from './runner.ts';

interface Entry extends EncoderJob {
  readonly encoder: LoadedEncoder;
  readonly done: PromiseWithResolvers<EncoderOutput>;
  readonly values: Float32Array;
  tokens: number;
  truncated: number;
}

type Batch = (EncoderInput & { readonly entry: Entry })[];

/** Computes the batches that an EncoderScheduler forms. */
export class EncoderQueue {
  readonly #scheduler = new EncoderScheduler<Entry>();
  readonly #onBatch: (inputs: number) => void;

  constructor(onBatch: (inputs: number) => void) {
    this.#onBatch = onBatch;
  }

  get hasWork(): boolean {
    return this.#scheduler.requests.length > 0;
  }

  /** @throws BadInputError, or the signal's reason */
  add(encoder: LoadedEncoder, job: EncoderJob): Promise<EncoderOutput> {
    const done = Promise.withResolvers<EncoderOutput>();
    const values = new Float32Array(job.inputs.length * job.width);
    this.#scheduler.add({ ...job, encoder, done, values, tokens: 0, truncated: 0 });
    return done.promise;
  }

  /** Computes one batch. Never rejects. */
  async step(): Promise<void> {
    for (const entry of this.#scheduler.requests) if (entry.signal.aborted) this.#fail(entry, entry.signal.reason);
    const batch = await this.#prepare();
    if (batch[0] === undefined) return;
    const { encoder, adapter, width } = batch[0].entry;
    const entries = new Set(batch.map(({ entry }) => entry));
    try {
      const inputs = batch.map(({ input }) => input);
      const values = encoder.session.run(inputs, adapter);
      for (const [row, { entry, index }] of batch.entries())
        entry.values.set(values.subarray(row * width, (row + 1) * width), index * width);
    } catch (error) {
      for (const entry of entries) this.#fail(entry, error);
      return;
    }
    this.#onBatch(batch.length);
    for (const entry of entries) {
      if (this.#scheduler.update(entry) !== 'finished') continue;
      const { values, tokens, truncated } = entry;
      entry.done.resolve({ values, width, tokens, ...(truncated > 0 && { truncated }) });
    }
  }

  async #prepare(): Promise<Batch> {
    const batch: Batch = [];
    let tokens = 0;
    for (const [entry, index] of this.#scheduler.schedule(() => ({ inputs: batch.length, tokens }))) {
      const { encoder, tokenization } = entry;
      const model = tokenization === undefined ? encoder.model : encoder.model.withTokenization(tokenization);
      try {
        const prepared = await encoderInputOf(model, entry.inputs[index] ?? '', index);
        entry.tokens += prepared.tokens;
        entry.truncated += Number(prepared.isTruncated);
        tokens += prepared.tokens;
        batch.push({ ...prepared, entry });
      } catch (error) {
        this.#fail(entry, error);
      }
    }
    const open = new Set(this.#scheduler.requests);
    return batch.filter(({ entry }) => open.has(entry));
  }

  #fail(entry: Entry, error: unknown): void {
    this.#scheduler.remove(entry);
    entry.done.reject(error);
  }
}
