import { type Elementary, mathOf } from '../../../lib/base/index.ts';
import { toWire } from '../../../lib/threads/index.ts';
import { headOf } from '../../learning/compute.ts';
import type { NamedTensor } from '../../learning/index.ts';
import { type DecoderModel, type DecoderText, type EncoderModel, isAdapterTensor } from '../../pretrained/index.ts';
import { Constraints } from '../grammar/constraints.ts';
import { type LocalRunnerOptions, localRunner } from '../runners/local-runner.ts';
import { pipelineRunner } from '../runners/pipeline-runner.ts';
import { oldestTokenization } from '../runners/repeatable.ts';
import type { OpenBase, Runner, RunningBase } from '../runners/runner.ts';
import { sidecarRunner } from '../runners/sidecar-runner.ts';
import { tokenized, tokenizedByEncoder } from '../tokens.ts';
import type { BaseInfo, BaseUse, Encoded, Pass, PassResult, Through, Work } from '../types.ts';
import type { Command, Notice, Result } from './protocol.ts';

/** What a Model adds to a base. */
interface Held {
  readonly weights: number;
  readonly use: BaseUse;
  readonly runner: Runner;
  readonly adapter: readonly NamedTensor[] | undefined;
  readonly head: ReturnType<typeof headOf> | undefined;
  /** Its own chat template, parsed for the base while that is loaded. */
  readonly texts: WeakMap<DecoderModel, Promise<DecoderText>>;
}

/** Runs the commands of the worker for pretrained models: gives each job to a runner, and applies heads to what that returns. */
export class PretrainedJobs {
  readonly #send: (notice: Notice) => void;
  readonly #runners: Readonly<Record<'local' | 'pipeline' | 'sidecar', Runner>>;
  readonly #constraints: Constraints;
  readonly #held = new Map<number, Held>();
  readonly #jobs = new Map<number, { readonly cancelled: AbortController; readonly ended: Promise<void> }>();
  readonly #passes = new Map<number, (output: PassResult) => void>();
  #lastPass = 0;

  constructor({ send, ...options }: LocalRunnerOptions & { readonly send: (notice: Notice) => void }) {
    this.#send = send;
    this.#constraints = new Constraints(options.memoryLimit);
    this.#runners = {
      local: localRunner(
        options,
        (inputs) => send({ kind: 'batch', inputs }),
        (state) => send({ kind: 'queue', state }),
      ),
      pipeline: pipelineRunner(),
      sidecar: sidecarRunner(),
    };
  }

  /** Resolves when the command is done: for `start`, after the last notice of the job. */
  async handle(command: Exclude<Command, { kind: 'close' }>): Promise<void> {
    if (command.kind === 'hold') {
      const { use, trained } = command;
      const adapter = use.lora && trained?.tensors.filter(isAdapterTensor);
      const head =
        trained && use.output === 'embeddings' && trained.description.task !== 'embedding'
          ? headOf(trained.description, trained.tensors)
          : undefined;
      const runner = this.#runners[use.isInSidecar ? 'sidecar' : use.pipeline === undefined ? 'local' : 'pipeline'];
      this.#held.set(command.weights, { weights: command.weights, use, runner, adapter, head, texts: new WeakMap() });
    } else if (command.kind === 'drop') {
      this.#held.delete(command.weights);
      this.#unloadUnused();
    } else if (command.kind === 'trim') {
      for (const runner of Object.values(this.#runners)) runner.trim?.(new Set(this.#held.keys()));
    } else if (command.kind === 'passed') {
      this.#passes.get(command.pass)?.(command.output);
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
    await this.#constraints.close();
  }

  async #answer({ job, weights, work }: Extract<Command, { kind: 'start' }>, signal: AbortSignal): Promise<void> {
    const send = this.#send;
    try {
      const held = this.#held.get(weights);
      if (held === undefined) throw new Error(`No weights with the id ${weights} are held.`);
      const compute = async (base: RunningBase): Promise<Result> => {
        if (work.kind === 'load') return infoOf(base);
        const { isExact, learned } = held.use;
        const repeatable = isExact === true && { tokenization: await oldestTokenization(work, base, learned) };
        const onPiece = (piece: Result) =>
          send({ kind: 'result', job, result: { ...piece, ...repeatable }, isLast: false });
        return { ...(await resultOf(work, held, base, this.#constraints, signal, onPiece)), ...repeatable };
      };
      const result = await held.runner.using(held.use, compute, this.#through(job, signal));
      send({ kind: 'result', job, result, isLast: true });
    } catch (error) {
      send({ kind: 'failed', job, error: toWire(error) });
    }
  }

  /** Passes go to the main thread, which has the connections to the stages. */
  #through(job: number, signal: AbortSignal): Through {
    return <P extends Pass>(request: P) => {
      signal.throwIfAborted();
      const pass = ++this.#lastPass;
      const { promise, resolve, reject } = Promise.withResolvers<PassResult<P>>();
      const abort = (): void => reject(signal.reason);
      signal.addEventListener('abort', abort);
      this.#passes.set(pass, (output) => resolve(output as PassResult<P>));
      this.#send({ kind: 'pass', job, pass, request });
      return promise.finally(() => {
        signal.removeEventListener('abort', abort);
        this.#passes.delete(pass);
      });
    };
  }

  #unloadUnused(): void {
    for (const runner of Object.values(this.#runners))
      runner.keepOnly([...this.#held.values()].filter((held) => held.runner === runner).map(({ use }) => use));
  }
}

async function resultOf(
  work: Work,
  held: Held,
  base: RunningBase,
  constraints: Constraints,
  signal: AbortSignal,
  onPiece: (piece: Result) => void,
): Promise<Result> {
  const { weights, use, adapter, head } = held;
  if ('request' in work && base.kind === 'decoder') {
    const prompting = { learned: use.learned, text: await ownTextOf(held, base.model) };
    if (work.kind === 'tokenize') return tokenized(work.request, base.model, prompting);
    const scope = use.hasPrefixCache === false ? undefined : { weights, salt: work.request.cacheSalt };
    const job = { ...work, ...prompting, adapter, scope, signal, onPiece };
    return constraints.using(base.model, job, (constraint) => base.generate({ ...job, constraint }));
  }
  if (work.kind === 'tokenize' && base.kind === 'encoder') return tokenizedByEncoder(work.request, base.model);
  if (work.kind !== 'encode' || base.kind !== 'encoder') throw new TypeError(`The ${base.kind} cannot ${work.kind}.`);
  const { output, isExact = false } = use;
  const classifier = output === 'logits' ? base.model.classifier : undefined;
  const width = classifier?.labels.length ?? base.model.dimensions;
  const encoded = await base.encode({ ...work, adapter, width, signal });
  if (classifier !== undefined) return activated(encoded, classifier, mathOf(isExact));
  if (head === undefined) return encoded;
  const values = Float64Array.from(head(encoded.values, isExact).flat());
  return { ...encoded, values, width: values.length / work.inputs.length };
}

function ownTextOf({ use: { chatTemplate }, texts }: Held, model: DecoderModel): Promise<DecoderText> | undefined {
  if (chatTemplate !== undefined && !texts.has(model)) texts.set(model, model.withChatTemplate(chatTemplate));
  return texts.get(model);
}

function infoOf({ kind, model }: OpenBase): BaseInfo {
  if (kind === 'decoder')
    return {
      modality: 'text',
      contextLength: model.contextLength,
      ...(model.isChatDated && { isChatDated: true }),
      ...(model.network.architecture.hasLongRope && { hasLongRope: true }),
    };
  const { modality, dimensions, maxTokens, classifier } = model;
  return { modality, dimensions, contextLength: maxTokens, labels: classifier?.labels };
}

/** Turns the logits of a checkpoint's own classifier into predictions. */
function activated(
  logits: Encoded,
  { activation }: NonNullable<EncoderModel['classifier']>,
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
