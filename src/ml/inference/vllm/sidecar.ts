import { randomUUID } from 'node:crypto';
import { backoffMs, type Clock, errorMessage, type Log } from '../../../lib/base/index.ts';
import type { Disk } from '../../../lib/disk/index.ts';
import type { BaseUse, QueueState, TrainedWeights } from '../types.ts';
import { Adapters } from './adapters.ts';
import { VllmClient } from './client.ts';
import { type Launch, launchOf, weightsOf } from './launch.ts';
import { SharedFolder } from './shared-folder.ts';

/** A vLLM that has answered is restarted after this time without an answer. */
const HUNG_MS = 120_000;
/** A start that takes longer is reported. */
const START_MS = 900_000;
const BACKOFF_MS = 5_000;
const MAX_BACKOFF_MS = 300_000;

export interface SidecarOptions {
  /** Has the volumes that are shared with the sidecar. */
  readonly folder: string;
  /** Name of the pod, for messages. */
  readonly pod: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Log;
}

/** One process of vLLM that has answered. */
export interface Running {
  readonly launch: Launch;
  /** The processes of this launch before it. */
  readonly exits: number;
  /** Tokens of one sequence for which it has memory. */
  readonly contextLength: number;
  readonly adapters: Adapters;
}

/** Weights that a predictor or a request needs. */
export interface Held {
  readonly use: BaseUse;
  readonly trained: TrainedWeights | undefined;
}

/** Brings the vLLM beside this validator to serve one base, and watches it. A restart of the validator leaves it running. */
export class Sidecar {
  readonly client: VllmClient;
  readonly held = new Set<Held>();
  readonly #options: SidecarOptions;
  readonly #folder: SharedFolder;
  #running: Running | undefined;
  #problem: string | undefined;
  #queue: QueueState | undefined;
  /** The id of the launch that has answered, and so may have had prompts. */
  #prompted: string | undefined;
  /** Of the last answer, or else of the launch. */
  #heardAt: number;
  #copy = { failures: 0, dueAt: Number.NEGATIVE_INFINITY };
  #reconciled = Promise.withResolvers<void>();

  constructor(options: SidecarOptions) {
    this.#options = options;
    this.#folder = new SharedFolder(options.folder, options.disk);
    this.client = new VllmClient(this.#folder.socket);
    this.#heardAt = options.clock.monotonic();
  }

  /** Why it does not answer, with the fix. Its first start is no problem. */
  get problem(): string | undefined {
    return this.#problem;
  }

  get queue(): QueueState | undefined {
    return this.#queue;
  }

  get seeLog(): string {
    return `See kubectl logs ${this.#options.pod} -c vllm`;
  }

  /** Undefined unless it can compute this use now. */
  runningFor(use: BaseUse): Running | undefined {
    const running = this.#problem === undefined ? this.#running : undefined;
    return covers(running?.launch, use, use.lora?.rank ?? 0) ? running : undefined;
  }

  /** Resolves after the next `reconcile`. */
  reconciled(): Promise<void> {
    return this.#reconciled.promise;
  }

  /** Call it about once a second, one call at a time. @param wanted without it, vLLM stops and its files are removed */
  async reconcile(wanted: BaseUse | undefined, signal: AbortSignal): Promise<void> {
    try {
      const launch = wanted === undefined ? await this.#stop(signal) : await this.#launched(wanted, signal);
      if (launch !== undefined) await this.#observe(launch);
    } finally {
      this.#reconciled.resolve();
      this.#reconciled = Promise.withResolvers();
    }
  }

  async #stop(signal: AbortSignal): Promise<undefined> {
    this.#running = undefined;
    this.#report(undefined);
    await this.#folder.setLaunch(undefined);
    await this.#folder.setBase(undefined, signal);
    await this.#folder.removeAdapters(() => true);
  }

  async #launched(use: BaseUse, signal: AbortSignal): Promise<Launch | undefined> {
    const { clock, log } = this.#options;
    const sharing = [...this.held].map((held) => held.use).filter((one) => weightsOf(one) === weightsOf(use));
    const rank = Math.max(...[use, ...sharing].map(({ lora }) => lora?.rank ?? 0));
    const present = await this.#folder.launch();
    if (covers(present, use, rank)) return present;
    if (clock.monotonic() < this.#copy.dueAt) return undefined;
    if (this.#running !== undefined) this.#report('vLLM restarts for another base or a higher LoRA rank. Wait for it.');
    this.#running = undefined;
    const launch = launchOf(randomUUID(), use, rank);
    try {
      await this.#folder.setLaunch(undefined);
      await this.#folder.setBase(use.base, signal);
      await this.#folder.setLaunch(launch);
    } catch (error) {
      if (signal.aborted) return undefined;
      this.#copy.dueAt = clock.monotonic() + backoffMs(this.#copy.failures++, BACKOFF_MS, MAX_BACKOFF_MS);
      this.#report(
        `The files for vLLM cannot be written: ${errorMessage(error)}. If the node is full, request ephemeral-storage in vllm.resources.`,
      );
      return undefined;
    }
    if (this.#copy.failures > 0) this.#report(undefined);
    this.#copy.failures = 0;
    this.#heardAt = clock.monotonic();
    log.info({ args: launch.args }, 'starting vLLM');
    return launch;
  }

  async #observe(launch: Launch): Promise<void> {
    const { client } = this;
    const supervised = await this.#folder.supervised();
    const { exits = 0, cause = undefined } = supervised?.id === launch.id ? supervised : {};
    if (this.#running?.exits !== exits) this.#running = undefined;
    const models = await client.models().catch(errorMessage);
    if (typeof models === 'string') return this.#onSilence(launch, cause, models);
    const base = models.find(({ id }) => id === launch.id);
    if (base === undefined) return this.#onSilence(launch, cause, 'it serves another model');
    const contextLength = base.max_model_len ?? Number.POSITIVE_INFINITY;
    if (this.#running === undefined) this.#options.log.info({ contextLength }, 'vLLM is ready');
    this.#prompted = launch.id;
    this.#running ??= { launch, exits, contextLength, adapters: new Adapters(client, this.#folder) };
    this.#heardAt = this.#options.clock.monotonic();
    this.#report(undefined);
    await this.#running.adapters.keepOnly(
      [...this.held].map(({ trained }) => trained),
      models.filter((one) => one !== base).map(({ id }) => id),
    );
    this.#queue = this.held.size > 0 ? await client.queue() : undefined;
  }

  async #onSilence(launch: Launch, exitCause: string | undefined, why: string): Promise<void> {
    const now = this.#options.clock.monotonic();
    const silentMs = now - this.#heardAt;
    this.#queue = undefined;
    if (this.#running !== undefined) {
      this.#report(`vLLM does not answer (${why}), and is restarted if this lasts. ${this.seeLog}`);
      if (silentMs < HUNG_MS) return;
      await this.#folder.setLaunch({ ...launch, id: randomUUID() });
      this.#running = undefined;
      this.#heardAt = now;
    } else if (exitCause !== undefined) {
      const cause = this.#prompted === launch.id ? withoutQuote(exitCause) : exitCause;
      this.#report(`vLLM has ended (${cause}), and is started again. ${fixFor(exitCause)} ${this.seeLog}`);
    } else if (silentMs > START_MS) {
      this.#report(`vLLM has not started within ${START_MS / 60_000} minutes (${why}). ${this.seeLog}`);
    }
  }

  #report(problem: string | undefined): void {
    if (problem !== undefined && problem !== this.#problem) this.#options.log.warn({}, problem);
    this.#problem = problem;
  }
}

/** The text of its last error can quote a prompt. That of PyTorch about memory does not. */
const withoutQuote = (exitCause: string): string =>
  /^exit code -?\d+, OutOfMemoryError:/.test(exitCause) ? exitCause : exitCause.replace(/(?<=error)[:,] .*/is, '');

const fixFor = (exitCause: string): string =>
  /driver|PTX|Error 80[34]/i.test(exitCause)
    ? 'Its default image needs the NVIDIA driver 580. For older ones, see docs/operations/vllm.md.'
    : 'If this repeats, correct vllm.args or vllm.resources.';

const covers = (launch: Launch | undefined, use: BaseUse, rank: number): boolean =>
  launch?.weights === weightsOf(use) && launch.rank >= rank;
