import { type LayerRange, REASONS } from '../../api/index.ts';
import { backoffMs, type Clock, deepEqual, errorMessage, type Log } from '../../lib/base/index.ts';
import { BaseUnusableError, type StageAnswer, type StageThread, type StageUse } from '../../ml/inference/index.ts';
import { layersText, type StageCall, StageError, type StageRequest } from '../../ml/pipeline/index.ts';
import type { StageReport } from '../../network/overlay/index.ts';
import type { StagePlan } from './stage-plan.ts';

/** Bytes of calls that may wait for the thread, besides the largest one. */
const MAX_QUEUED_BYTES = 64 * 2 ** 20;
/** A stage that is no longer placed here stays this long after its last call, unless a new one needs its memory. */
const LINGER_MS = 5_000;
const BACKOFF_MS = 2_000;
const MAX_BACKOFF_MS = 300_000;
const SMOOTHING = 0.1;

interface Entry {
  readonly model: string;
  readonly use: StageUse;
  isWanted: boolean;
  isReady: boolean;
  failure?: { readonly reason: string; readonly message: string; readonly count: number; readonly retryAt: number };
  sessions: number;
  usedAt: number;
  /** Moving average of the time for one token. */
  milliseconds?: number;
}

export interface StageHostOptions {
  readonly startThread: () => Pick<StageThread, 'run' | 'close' | 'isStopped'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly onChange: () => void;
  readonly onComputed: (model: string, layers: LayerRange, kind: StageCall['kind'], milliseconds: number) => void;
}

const keyOf = (model: string, { from, to }: LayerRange): string => `${model}/${from}-${to}`;

const bytesOf = (call: StageCall): number =>
  Object.values(call).reduce<number>((sum, value) => sum + (ArrayBuffer.isView(value) ? value.byteLength : 0), 0);

/** The stages that this validator runs. They are loaded as soon as they are placed here, so that a failover finds them ready. */
export class StageHost {
  readonly #options: StageHostOptions;
  readonly #entries = new Map<string, Entry>();
  #thread: ReturnType<StageHostOptions['startThread']> | undefined;
  /** The sizes of the calls that the thread has. */
  readonly #queued: number[] = [];
  #isClosed = false;

  constructor(options: StageHostOptions) {
    this.#options = options;
  }

  /** The stages of a model that are ready, and placed here. */
  ready(model: string): readonly StageReport[] {
    if (this.#thread?.isStopped !== false) return [];
    return [...this.#entries.values()]
      .filter((entry) => entry.model === model && entry.isReady && entry.isWanted)
      .map(({ use: { layers }, sessions, milliseconds }) => ({
        ...layers,
        sessions,
        ...(milliseconds === undefined ? {} : { milliseconds }),
      }));
  }

  /** Why a stage of a model cannot be loaded. */
  problem(model: string): { readonly reason: string; readonly message: string } | undefined {
    const failure = [...this.#entries.values()].find((one) => one.model === model && one.failure)?.failure;
    return failure && { reason: failure.reason, message: failure.message };
  }

  /** @param driver its peer id @throws StageError */
  async call(driver: string, { model, layers, session, call }: StageRequest): Promise<StageAnswer['result']> {
    const stage = keyOf(model, layers);
    const entry = this.#entries.get(stage);
    if (entry?.isReady !== true || this.#thread === undefined)
      throw new StageError('not-here', `The holder has not loaded ${layersText(layers)}.`);
    const bytes = bytesOf(call);
    const total = this.#queued.reduce((sum, one) => sum + one, bytes);
    if (total - Math.max(bytes, ...this.#queued) > MAX_QUEUED_BYTES)
      throw new StageError('busy', 'The holder has too many calls.');
    this.#queued.push(bytes);
    entry.usedAt = this.#options.clock.monotonic();
    try {
      const { result, milliseconds, sessions } = await this.#thread.run({ kind: 'call', stage, driver, session, call });
      entry.sessions = sessions;
      if (call.kind !== 'end') this.#options.onComputed(model, layers, call.kind, milliseconds);
      if (call.kind === 'continue' || call.kind === 'encode') {
        const each = milliseconds / (call.kind === 'encode' ? call.lengths.reduce((sum, length) => sum + length) : 1);
        entry.milliseconds = (entry.milliseconds ?? each) * (1 - SMOOTHING) + each * SMOOTHING;
      }
      return result;
    } catch (error) {
      throw error instanceof BaseUnusableError ? new StageError('failed', error.message) : error;
    } finally {
      this.#queued.splice(this.#queued.indexOf(bytes), 1);
    }
  }

  /** Loads and unloads stages. Call it regularly, one call at a time. */
  async sync({ stages, sessionBytes }: StagePlan): Promise<void> {
    const now = this.#options.clock.monotonic();
    if (this.#thread?.isStopped === true) {
      this.#thread = undefined;
      this.#entries.clear();
    }
    const wanted = new Map(stages.map((stage) => [keyOf(stage.model, stage.use.layers), stage]));
    const hasNew = [...wanted.keys()].some((key) => !this.#entries.has(key));
    for (const [key, entry] of this.#entries) {
      const stage = wanted.get(key);
      const isSame =
        stage !== undefined &&
        stage.problem === undefined &&
        deepEqual(stage.use, { ...entry.use, isPacked: stage.use.isPacked });
      // Packed weights take twice the memory, which another stage may need now.
      const mustUnpack = entry.use.isPacked && stage?.use.isPacked === false;
      entry.isWanted = stage !== undefined;
      const lingers = stage === undefined && !hasNew && now - entry.usedAt < LINGER_MS;
      if ((isSame && !mustUnpack) || lingers) continue;
      this.#entries.delete(key);
      if (entry.isReady) await this.#thread?.run({ kind: 'unload', stage: key });
    }
    if (this.#entries.size > 0) await this.#thread?.run({ kind: 'limit', sessionBytes });
    for (const [key, { model, use, problem }] of wanted) {
      const entry = this.#entries.get(key) ?? { model, use, isWanted: true, isReady: false, sessions: 0, usedAt: now };
      this.#entries.set(key, entry);
      if (problem !== undefined) entry.failure = { ...problem, count: 0, retryAt: now };
      else if (!entry.isReady && now >= (entry.failure?.retryAt ?? now)) await this.#load(key, entry, sessionBytes);
    }
    if (this.#entries.size === 0) await this.#stopThread();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#stopThread();
  }

  async #load(stage: string, entry: Entry, sessionBytes: number): Promise<void> {
    const { startThread, clock, log, onChange } = this.#options;
    if (this.#isClosed) return;
    this.#thread ??= startThread();
    const thread = this.#thread;
    try {
      await thread.run({ kind: 'limit', sessionBytes });
      const { milliseconds } = await thread.run({ kind: 'load', stage, use: entry.use });
      entry.isReady = true;
      delete entry.failure;
      log.info({ stage, milliseconds: Math.round(milliseconds) }, 'loaded a stage');
    } catch (error) {
      if (this.#isClosed) return;
      const count = entry.failure?.count ?? 0;
      const message = `The stage with ${layersText(entry.use.layers)} cannot be loaded. ${errorMessage(error)}`;
      const reason = error instanceof BaseUnusableError ? error.reason : REASONS.StageUnavailable;
      entry.failure = {
        reason,
        message,
        count: count + 1,
        retryAt: clock.monotonic() + backoffMs(count, BACKOFF_MS, MAX_BACKOFF_MS),
      };
      log.error({ stage, reason }, message);
    }
    onChange();
  }

  async #stopThread(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.close();
  }
}
