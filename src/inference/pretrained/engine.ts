import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Elementary, mathOf } from '../../base/index.ts';
import { headOf } from '../../learning/compute.ts';
import type { NamedTensor } from '../../learning/index.ts';
import { isAdapterTensor } from '../../pretrained/index.ts';
import { toWire } from '../../threads/index.ts';
import { DrivenModels } from './driven-models.ts';
import { EncoderQueue } from './encoder-queue.ts';
import { GenerationQueue } from './generation-queue.ts';
import { infoOf, type Loaded, LoadedBases, type LoadedBasesOptions, type LoadedEncoder } from './loaded-bases.ts';
import { oldestTokenization } from './oldest-tokenization.ts';
import { encodeThrough, generateThrough } from './pipeline-jobs.ts';
import { type BaseUse, type Command, type Encoded, keyOf, type Notice, type Result, type Work } from './protocol.ts';

/** What a Model adds to a base. */
interface Held {
  readonly use: BaseUse;
  readonly adapter: readonly NamedTensor[] | undefined;
  readonly head: ReturnType<typeof headOf> | undefined;
}

export interface PretrainedEngineOptions extends LoadedBasesOptions {
  readonly send: (notice: Notice) => void;
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

/** Runs the commands of the worker for pretrained models. Encoders and decoders get equal shares of its time. */
export class PretrainedEngine {
  readonly #options: PretrainedEngineOptions;
  readonly #bases: LoadedBases;
  readonly #driven: DrivenModels;
  readonly #encoders: EncoderQueue;
  readonly #generations: GenerationQueue;
  readonly #held = new Map<number, Held>();
  readonly #jobs = new Map<number, { readonly cancelled: AbortController; readonly ended: Promise<void> }>();
  #isRunning = false;

  constructor(options: PretrainedEngineOptions) {
    this.#options = options;
    this.#bases = new LoadedBases(options);
    this.#driven = new DrivenModels(options.send);
    this.#encoders = new EncoderQueue((inputs) => options.send({ kind: 'batch', inputs }));
    this.#generations = new GenerationQueue(() => this.#bases.cacheBytes);
  }

  /** Resolves when the command is done: for `start`, after the last notice of the job. */
  async handle(command: Exclude<Command, { kind: 'close' }>): Promise<void> {
    if (command.kind === 'hold') {
      const { use, trained } = command;
      const adapter = use.lora && trained?.tensors.filter(isAdapterTensor);
      const head = trained && use.output === 'embeddings' ? headOf(trained.description, trained.tensors) : undefined;
      this.#held.set(command.weights, { use, adapter, head });
    } else if (command.kind === 'drop') {
      this.#held.delete(command.weights);
      this.#unloadUnused();
    } else if (command.kind === 'passed') {
      this.#driven.onPassed(command);
    } else if (command.kind === 'cancel') {
      this.#jobs.get(command.job)?.cancelled.abort();
    } else {
      const cancelled = new AbortController();
      const ended = this.#answer(command, cancelled.signal).finally(() => {
        this.#jobs.delete(command.job);
        this.#unloadUnused();
      });
      this.#jobs.set(command.job, { cancelled, ended });
      await ended;
    }
  }

  /** Cancels all jobs, and unloads all bases. */
  async close(): Promise<void> {
    this.#held.clear();
    for (const { cancelled } of this.#jobs.values()) cancelled.abort();
    await Promise.all([...this.#jobs.values()].map(({ ended }) => ended));
    this.#unloadUnused();
  }

  async #answer({ job, weights, work }: Extract<Command, { kind: 'start' }>, signal: AbortSignal): Promise<void> {
    const { send } = this.#options;
    const onPiece = (result: Result) => send({ kind: 'result', job, result, isLast: false });
    try {
      const held = this.#held.get(weights);
      if (held === undefined) throw new Error(`No weights with the id ${weights} are held.`);
      const result = await (held.use.pipeline === undefined
        ? this.#bases.using(held.use, work.isExact === true, async (loaded) => ({
            ...(await this.#work(work, held, loaded, signal, onPiece)),
            ...(work.isExact === true &&
              work.kind !== 'load' && { tokenization: await oldestTokenization(work, loaded) }),
          }))
        : this.#drive(job, work, held, signal, onPiece));
      send({ kind: 'result', job, result, isLast: true });
    } catch (error) {
      send({ kind: 'failed', job, error: toWire(error) });
    }
  }

  async #work(
    work: Work,
    held: Held,
    loaded: Loaded,
    signal: AbortSignal,
    onPiece: (piece: Result) => void,
  ): Promise<Result> {
    const { use, adapter, head } = held;
    const { isExact = false, tokenization } = work;
    if (work.kind === 'load') return infoOf(loaded);
    void this.#run();
    if (work.kind === 'generate' && loaded.kind === 'decoder')
      return this.#generations.add({ decoder: loaded, adapter, request: work.request, tokenization, signal, onPiece });
    if (work.kind !== 'encode' || loaded.kind !== 'encoder')
      throw new TypeError(`The ${loaded.kind} cannot ${work.kind}.`);
    const classifier = use.output === 'logits' ? loaded.model.classifier : undefined;
    const width = classifier?.labels.length ?? loaded.model.dimensions;
    const encoded = await this.#encoders.add({
      encoder: loaded,
      adapter,
      width,
      inputs: work.inputs,
      tokenization,
      signal,
    });
    if (classifier !== undefined) return activated(encoded, classifier, mathOf(isExact));
    if (head === undefined) return encoded;
    const values = Float64Array.from(head(encoded.values, isExact).flat());
    return { values, width: values.length / work.inputs.length, tokens: encoded.tokens };
  }

  async #drive(job: number, work: Work, { use }: Held, signal: AbortSignal, onPiece: (piece: Result) => void) {
    const driven = await this.#driven.open(use);
    const through = this.#driven.through(job, signal);
    if (work.kind === 'load') return infoOf(driven);
    if (work.kind === 'generate' && driven.kind === 'decoder')
      return generateThrough(driven.model, work.request, through, onPiece);
    if (work.kind !== 'encode' || driven.kind !== 'encoder')
      throw new TypeError(`The ${driven.kind} cannot ${work.kind}.`);
    const classifier = use.output === 'logits' ? driven.model.classifier : undefined;
    const width = classifier?.labels.length ?? driven.model.dimensions;
    const encoded = await encodeThrough(driven.model, work.inputs, width, through);
    return classifier === undefined ? encoded : activated(encoded, classifier, mathOf(false));
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const { now } = this.#options;
    const [encoders, generations] = [this.#encoders, this.#generations];
    /** Milliseconds that encoders have had more than decoders, while both had work. */
    let lead = 0;
    // Between two steps the thread reads its messages: new requests join, and cancelled ones leave.
    for (await nextTurn(); encoders.hasWork || generations.hasWork; await nextTurn()) {
      const isContested = encoders.hasWork && generations.hasWork;
      const isEncoding = isContested ? lead <= 0 : encoders.hasWork;
      const start = now();
      if (isEncoding) await encoders.step();
      else generations.step();
      if (isContested) lead += (isEncoding ? 1 : -1) * (now() - start);
    }
    this.#isRunning = false;
  }

  #unloadUnused(): void {
    const uses = [...this.#held.values()].map(({ use }) => use);
    this.#bases.keepOnly(new Set(uses.filter(({ pipeline }) => pipeline === undefined).map(keyOf)));
    this.#driven.keepOnly(uses);
  }
}

/** Turns the logits of a checkpoint's own classifier into predictions. */
function activated(
  logits: Encoded,
  { activation }: NonNullable<LoadedEncoder['model']['classifier']>,
  { exp }: Elementary,
): Encoded {
  const values = Float64Array.from(logits.values);
  if (activation === 'none') return { ...logits, values };
  if (activation === 'sigmoid') return { ...logits, values: values.map((x) => 1 / (1 + exp(-x))) };
  for (let start = 0; start < values.length; start += logits.width) {
    const row = values.subarray(start, start + logits.width);
    const largest = row.reduce((a, b) => Math.max(a, b));
    const powers = row.map((x) => exp(x - largest));
    const sum = powers.reduce((a, b) => a + b);
    row.set(powers.map((x) => x / sum));
  }
  return { ...logits, values };
}
