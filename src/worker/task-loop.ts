import { errorMessage, sleep } from '../lib/base/index.ts';
import { realDisk } from '../lib/disk/index.ts';
import { widenHeap } from '../lib/threads/index.ts';
import { MAX_BATCHES_BYTES, MAX_SETUP_BYTES, readTaskSetup, rowsOfTask } from '../ml/learning/index.ts';
import { type Assignment, type HostLink, MAX_WORK_BYTES } from '../network/overlay/index.ts';
import { type BaseOptions, type CachedBase, openBase } from './base-cache.ts';
import { CpuBudget, processCpuMs } from './cpu-budget.ts';
import { TaskError, TELL_OWNER, WorkerError } from './errors.ts';
import { startTaskProcess } from './task-process.ts';
import type { TaskProcess, WorkerOptions } from './types.ts';

const second = 1000;
/** After this time without a task, the lender gets the memory back. */
const IDLE_MS = 300 * second;
/** Training goes on if the metric falls below its target again. */
const FINISHED_MS = 30 * second;
/** A late task may run this much longer. Stopping it means loading the model again. */
const GRACE_MS = 120 * second;
/** Between two requests that bring no work, whatever the host asks for. */
const MIN_POLL_MS = 100;
/** For the list of a base's files, and other small fields. */
const ENVELOPE_BYTES = 256 * 1024;

type Assigned<Kind> = Extract<Assignment, { kind: Kind }>;

/** Asks a host for tasks, and computes them. The loaded model outlasts connections and hosts. */
export class TaskLoop implements AsyncDisposable {
  readonly #options: WorkerOptions;
  readonly #onResult: () => void;
  readonly #budget: CpuBudget;
  #ownCpuMs: number | undefined;
  #setup: Assigned<'setup'> | undefined;
  #base: CachedBase | undefined;
  #process: TaskProcess | undefined;
  #maxTaskBytes = 0;
  #usedAt = 0;

  constructor(options: WorkerOptions, onResult: () => void) {
    this.#options = options;
    this.#onResult = onResult;
    this.#budget = new CpuBudget(options.limits.cpus, () => options.clock.monotonic());
  }

  /** Resolves when training has finished. @throws what `Retries.after` takes, or the signal's reason */
  async run(link: HostLink): Promise<void> {
    const { clock, signal, onEvent } = this.#options;
    for (let finishedAt: number | undefined; ; ) {
      await this.#rest();
      const askedAt = clock.monotonic();
      const maxBytes = Math.max(MAX_SETUP_BYTES, this.#maxTaskBytes) + ENVELOPE_BYTES;
      const next = await link.next(this.#setup?.digest, Math.min(maxBytes, MAX_WORK_BYTES));
      finishedAt = next.kind === 'wait' && next.reason === 'finished' ? (finishedAt ?? askedAt) : undefined;
      if (next.kind === 'setup') await this.#load(next, link);
      else if (next.kind === 'task') await this.#compute(next, link);
      else {
        if (finishedAt !== undefined && clock.monotonic() - finishedAt >= FINISHED_MS) return;
        if (next.reason !== 'busy') {
          onEvent({ kind: 'waiting', reason: next.reason });
          await this.unloadIfIdle();
        }
        await sleep(clock, Math.max(next.retryMs, askedAt + MIN_POLL_MS - clock.monotonic()), signal);
      }
    }
  }

  /** The setup is still named to the host, which would otherwise send it again at once. The next task loads it. */
  async unloadIfIdle(): Promise<void> {
    if (this.#options.clock.monotonic() - this.#usedAt >= IDLE_MS) await this.#unload();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#unload();
  }

  async #unload(): Promise<void> {
    await this.#process?.close();
    await this.#base?.release();
    this.#process = undefined;
    this.#base = undefined;
  }

  async #rest(): Promise<void> {
    const { clock, signal, cpuMs = processCpuMs } = this.#options;
    const own = cpuMs();
    this.#budget.spend(own - (this.#ownCpuMs ?? own));
    this.#ownCpuMs = own;
    const ms = this.#budget.restMs();
    if (ms > 0) await sleep(clock, ms, signal);
    signal.throwIfAborted();
  }

  async #load(setup: Assigned<'setup'>, link: HostLink): Promise<void> {
    const { limits, env, clock, signal, onEvent, startProcess = startTaskProcess } = this.#options;
    this.#setup = undefined;
    await this.#unload();
    const { spec, weights } = readTaskSetup(setup.bytes);
    const { pretrained } = spec.architecture;
    this.#base = pretrained && setup.base && (await this.#openBase({ ...setup.base, pretrained }, link));
    onEvent({ kind: 'loading' });
    this.#process = await startProcess({
      ...{ limits, env, clock, signal, onEvent },
      setup: setup.bytes,
      base: this.#base?.base,
      onCpu: (ms) => this.#budget.spend(ms),
    });
    this.#setup = setup;
    this.#maxTaskBytes = this.#process.maxStartBytes + MAX_BATCHES_BYTES;
    this.#usedAt = clock.monotonic();
    onEvent({ kind: 'loaded', weights, backend: this.#process.backend });
  }

  async #openBase(base: Pick<BaseOptions, 'cid' | 'pin' | 'pretrained'>, link: HostLink): Promise<CachedBase> {
    const { folder, limits, clock, signal, onEvent } = this.#options;
    try {
      return await openBase({
        ...{ ...base, folder, clock, signal, disk: realDisk, maxBytes: limits.disk },
        fetch: (cid) => this.#rest().then(() => link.chunk(cid)),
        onProgress: (bytes, total) => onEvent({ kind: 'download', bytes, total }),
      });
    } catch (error) {
      if (!(error instanceof Error && 'syscall' in error)) throw error;
      throw new WorkerError(
        `The base cannot be stored in ${folder}: ${errorMessage(error)}.`,
        'Set MURMURATION_CACHE to a folder that you can write to, on a disk with enough space.',
      );
    }
  }

  async #compute(assigned: Assigned<'task'>, link: HostLink): Promise<void> {
    const { clock, onEvent } = this.#options;
    const setup = this.#setup;
    if (setup === undefined) throw new TaskError('The host has sent a task before its model.', TELL_OWNER);
    const task = { start: assigned.start, batches: assigned.batches };
    const rows = rowsOfTask(task);
    const child = this.#process;
    // The task is given up, or the host would take the time for loading as the speed of this computer.
    if (child === undefined) return this.#load(setup, link);
    widenHeap();
    const startedAt = clock.monotonic();
    const result = await child.compute(task, assigned.timeoutMs + GRACE_MS).catch(async (error: unknown) => {
      this.#setup = undefined;
      await this.#unload();
      throw error;
    });
    this.#usedAt = clock.monotonic();
    if (result === undefined) {
      const message = "A task has diverged. If that recurs, the Model's owner should lower the learning rate.";
      return onEvent({ kind: 'problem', message });
    }
    const outcome = await link.submit(setup.digest, assigned, result);
    this.#onResult();
    onEvent({ kind: 'task', outcome, rows, ms: this.#usedAt - startedAt });
  }
}
