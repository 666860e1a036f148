/** The processes that run one predictor for this validator. They ask for tasks, and get the waiting requests in batches. */

import { z } from 'zod';
import { type Clock, untilAborted } from '../../../lib/base/index.ts';
import type { SizedStream } from '../../../lib/disk/index.ts';
import { BadInputError } from '../../../ml/data/index.ts';
import { InferenceUnavailableError } from '../../../ml/inference/index.ts';
import {
  bytesOf,
  type CodeInputs,
  fitsShape,
  rowsOf,
  splitRows,
  type Tensor,
  tensorHead,
} from '../../../ml/serving/index.ts';
import { line } from '../messages.ts';

/** A request without a task is answered after this time. */
const POLL_MS = 30_000;
const TASK_MS = 60_000;
/** A process that has neither a task nor a request for this time has gone. */
const GONE_MS = 10_000;
/** A larger request runs alone. */
const MAX_BATCH_ROWS = 64;
/** A batch may exceed one of these, but not both. With large and slow rows, as of images on a CPU, more rows only cost memory and time. */
const MAX_BATCH = { inputBytes: 1024 * 1024, expectedMs: 250 };
/** A pod is replaced before its predecessor has ended, so there are two for a moment. */
const MAX_PROCESSES = 4;

export const servingResult = z.object({
  id: z.int().optional(),
  error: line.optional(),
  outputs: z
    .array(tensorHead.extend({ bytes: z.int().min(0) }))
    .max(64)
    .optional(),
});
type Result = z.output<typeof servingResult>;

export interface ServingTask {
  readonly fields: object;
  readonly body: readonly Uint8Array[] | SizedStream;
}

interface Load {
  readonly version: string;
  readonly task: ServingTask;
  readonly done: PromiseWithResolvers<void>;
}

interface Request {
  readonly version: string;
  readonly inputs: CodeInputs;
  readonly rows: number;
  readonly bytes: number;
  /** Requests with the same key can share a batch. One from a batch that has failed has none, and runs alone. */
  key: string | undefined;
  readonly signal: AbortSignal | undefined;
  readonly done: PromiseWithResolvers<readonly Tensor[]>;
}

interface Process {
  readonly versions: Set<string>;
  open?: { readonly id: number; readonly since: number; readonly work: Load | readonly Request[] } | undefined;
  /** In its last batch. */
  msPerRow?: number;
  /** Present while it waits for a task. */
  answer?: ((task: ServingTask | undefined) => void) | undefined;
  cancelTimeout?: () => void;
}

export interface ServingPodOptions {
  readonly clock: Clock;
  /** A process has joined or gone. */
  readonly onChange: () => void;
  readonly onBatch: (rows: number) => void;
}

export class ServingPod {
  readonly #options: ServingPodOptions;
  /** By session. */
  readonly #processes = new Map<string, Process>();
  /** The versions that have not been unloaded. */
  readonly #wanted = new Set<string>();
  #loads: Load[] = [];
  #queue: Request[] = [];
  #tasks = 0;

  constructor(options: ServingPodOptions) {
    this.#options = options;
  }

  get hasJoined(): boolean {
    return this.#processes.size > 0;
  }

  has(version: string): boolean {
    return [...this.#processes.values()].some(({ versions }) => versions.has(version));
  }

  /** Resolves when a process has the version. @throws what the code says if it refuses it, or the reason of the signal */
  async load(version: string, task: ServingTask, signal: AbortSignal): Promise<void> {
    const load = { version, task, done: Promise.withResolvers<void>() };
    this.#loads.push(load);
    this.#handOut();
    await untilAborted(load.done.promise, signal).finally(() => {
      this.#loads = this.#loads.filter((one) => one !== load);
    });
  }

  /** The requests that wait for the version are still answered. A process frees it with the next load. */
  unload(version: string): void {
    this.#wanted.delete(version);
  }

  /** See CodeServable.compute. */
  compute(version: string, inputs: CodeInputs, signal?: AbortSignal): Promise<readonly Tensor[]> {
    if (!this.has(version)) return Promise.reject(gone());
    const { tensors, isTyped } = inputs;
    const key = JSON.stringify([
      version,
      isTyped,
      tensors.map(({ name, datatype, shape }) => [name, datatype, shape.slice(1)]),
    ]);
    const done = Promise.withResolvers<readonly Tensor[]>();
    this.#queue.push({
      version,
      inputs,
      rows: tensors[0] ? rowsOf(tensors[0]) : 0,
      bytes: bytesOf(tensors),
      key,
      signal,
      done,
    });
    this.#handOut();
    return done.promise;
  }

  /** Takes a result, and waits for the next task; undefined if there is none in time. */
  next(session: string, result: Result, body: Buffer): Promise<ServingTask | undefined> {
    const process = this.#processes.get(session) ?? this.#admit(session);
    process.answer?.(undefined);
    process.cancelTimeout?.();
    this.#settle(process, result, body);
    const { promise, resolve } = Promise.withResolvers<ServingTask | undefined>();
    const { clock } = this.#options;
    process.cancelTimeout = clock.after(POLL_MS, () => process.answer?.(undefined));
    process.answer = (task) => {
      process.answer = undefined;
      process.cancelTimeout?.();
      process.cancelTimeout = clock.after(task ? TASK_MS : GONE_MS, () => this.#timeOut(session, process));
      resolve(task);
    };
    this.#handOut();
    return promise;
  }

  /** The connection of a process has ended. If it comes back, it counts as a new one. */
  lose(session: string): void {
    const process = this.#processes.get(session);
    if (process === undefined) return;
    this.#processes.delete(session);
    process.answer?.(undefined);
    process.cancelTimeout?.();
    this.#putBack(process);
    const { kept = [], lost = [] } = Object.groupBy(this.#queue, ({ version }) =>
      this.has(version) ? 'kept' : 'lost',
    );
    this.#queue = kept;
    for (const { done } of lost) done.reject(gone());
    this.#handOut();
    this.#options.onChange();
  }

  close(): void {
    for (const session of this.#processes.keys()) this.lose(session);
    for (const { done } of this.#loads) done.reject(gone());
  }

  #admit(session: string): Process {
    const [oldest] = this.#processes.keys();
    if (oldest !== undefined && this.#processes.size >= MAX_PROCESSES) this.lose(oldest);
    const process = { versions: new Set<string>() };
    this.#processes.set(session, process);
    this.#options.onChange();
    return process;
  }

  #handOut(): void {
    for (const process of this.#processes.values()) {
      const task = process.answer && this.#taskFor(process);
      if (task !== undefined) process.answer?.(task);
    }
  }

  #isNeeded(version: string): boolean {
    const running = [...this.#processes.values()].flatMap(({ open }) => [open?.work ?? []].flat());
    return this.#wanted.has(version) || [...this.#queue, ...running].some((one) => one.version === version);
  }

  #taskFor(process: Process): ServingTask | undefined {
    const [id, since] = [++this.#tasks, this.#options.clock.monotonic()];
    const load = this.#loads.shift();
    if (load !== undefined) {
      for (const version of process.versions) if (!this.#isNeeded(version)) process.versions.delete(version);
      process.open = { id, since, work: load };
      const fields = { ...load.task.fields, id, do: 'load', version: load.version, keep: [...process.versions] };
      return { fields, body: load.task.body };
    }
    const batch = this.#takeBatch(process);
    const [first] = batch;
    if (first === undefined) return undefined;
    process.open = { id, since, work: batch };
    const rows = rowsIn(batch);
    this.#options.onBatch(rows);
    const parts = first.inputs.tensors.map((_, at) => batch.flatMap(({ inputs }) => inputs.tensors[at]?.bytes ?? []));
    const inputs = first.inputs.tensors.map(({ name, datatype, shape }, at) => ({
      ...{ name, datatype, shape: shape.with(0, rows) },
      bytes: parts[at]?.reduce((sum, { length }) => sum + length, 0),
    }));
    return {
      fields: { id, do: 'predict', version: first.version, typed: first.inputs.isTyped, inputs },
      body: parts.flat(),
    };
  }

  /** The oldest request, and all that fit to it. No request waits for others: they gather while the last batch is computed. */
  #takeBatch({ versions, msPerRow = 0 }: Process): readonly Request[] {
    const [batch, rest]: [Request[], Request[]] = [[], []];
    let [rows, bytes] = [0, 0];
    const hasRoomFor = (one: Request): boolean =>
      rows + one.rows <= MAX_BATCH_ROWS &&
      (bytes + one.bytes <= MAX_BATCH.inputBytes || (rows + one.rows) * msPerRow <= MAX_BATCH.expectedMs);
    for (const one of this.#queue) {
      const [first] = batch;
      const fits = first
        ? one.key !== undefined && one.key === first.key && hasRoomFor(one)
        : versions.has(one.version);
      if (one.signal?.aborted) one.done.reject(new InferenceUnavailableError('The client has left.'));
      else (fits ? batch : rest).push(one);
      if (batch.at(-1) === one) [rows, bytes] = [rows + one.rows, bytes + one.bytes];
    }
    this.#queue = rest;
    return batch;
  }

  #settle(process: Process, result: Result, body: Buffer): void {
    const { work, since = 0 } = (process.open?.id === result.id && process.open) || {};
    if (work === undefined) this.#putBack(process);
    else if (!('task' in work)) {
      process.msPerRow = (this.#options.clock.monotonic() - since) / rowsIn(work);
      this.#settleBatch(work, result, body);
    } else if (result.error !== undefined) work.done.reject(new Error(result.error));
    else {
      for (const versions of [process.versions, this.#wanted]) versions.add(work.version);
      work.done.resolve();
    }
    process.open = undefined;
  }

  #settleBatch(work: readonly Request[], { error, outputs = [] }: Result, body: Buffer): void {
    const parts = error ?? outputsOf(outputs, body, work);
    if (typeof parts !== 'string')
      for (const [at, { done }] of work.entries()) done.resolve(parts.flatMap((one) => one[at] ?? []));
    // One client's rows must not fail the requests of others.
    else if (work.length > 1) this.#queue.unshift(...work.map((one) => Object.assign(one, { key: undefined })));
    else for (const { inputs, done } of work) done.reject(failureOf(inputs, parts));
  }

  /** A task that was not answered goes to whichever process asks next. */
  #putBack(process: Process): void {
    const work = process.open?.work ?? [];
    process.open = undefined;
    if ('task' in work) this.#loads.unshift(work);
    else this.#queue.unshift(...work);
  }

  /** The process ends itself too. Its requests are not repeated, since they would stop the next one. */
  #timeOut(session: string, process: Process): void {
    if (this.#processes.get(session) !== process) return;
    const work = [process.open?.work ?? []].flat();
    process.open = undefined;
    for (const { done } of work)
      done.reject(new BadInputError(`The code has taken more than ${TASK_MS / 1000} s. Send fewer rows at a time.`));
    this.lose(session);
  }
}

const rowsIn = (batch: readonly Request[]): number => batch.reduce((sum, { rows }) => sum + rows, 0);
const gone = (): Error => new InferenceUnavailableError('The serving pod of the code has gone.');

function failureOf({ tensors, isTyped }: CodeInputs, why: string): Error {
  const typeOf = (datatype: string): string => (datatype === 'FP64' && !isTyped ? 'numbers' : datatype);
  const shown = tensors
    .slice(0, 4)
    .map(({ name, datatype, shape }) => `${name.slice(0, 80)} ${typeOf(datatype)} [${shape.join(', ')}]`);
  const named = tensors.length > 1 ? `${tensors.length > 4 ? ' and more' : ''}, which it got as keyword arguments` : '';
  const where = why.includes('log of the code') ? ' Read it with: murmur logs --container serving' : '';
  return new BadInputError(`The function predict has failed for ${shown.join(', ')}${named}: ${why}${where}`);
}

/** For each output, the parts of the requests; or what is wrong with them. */
function outputsOf(
  heads: NonNullable<Result['outputs']>,
  body: Buffer,
  batch: readonly Request[],
): readonly (readonly Tensor[])[] | string {
  const counts = batch.map(({ rows }) => rows);
  const rows = rowsIn(batch);
  let end = 0;
  const tensors = heads.map(({ bytes, ...head }) => {
    end += bytes;
    return { ...head, bytes: body.subarray(end - bytes, end) };
  });
  if (tensors.length === 0 || end !== body.length || !tensors.every(fitsShape))
    return 'Its outputs do not fit their shapes.';
  const wrong = tensors.find((one) => rowsOf(one) !== rows || one.bytes.length === 0);
  if (wrong !== undefined)
    return `Its output has the shape [${wrong.shape.join(', ')}]. It must have one entry for each row, along its first axis.`;
  return tensors.map((one) => splitRows(one, counts));
}
