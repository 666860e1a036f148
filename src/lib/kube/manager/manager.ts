import type { Registry } from 'prom-client';
import { aborted, type Clock, type Log, type Random, silent, systemClock } from '../../base/index.ts';
import { Caches } from '../cache/cache.ts';
import type { Client } from '../client/client.ts';
import { type Fence, LeaseFence, open } from '../client/fence.ts';
import { coreKinds, kindText } from '../objects/kinds.ts';
import type { KubeObject } from '../objects/objects.ts';
import { ApplyMemory, KindTable } from './apply.ts';
import type { Controller } from './controller.ts';
import { LeaderElector, type LeaderElectorOptions } from './elector.ts';
import { type EventRecorder, EventSeriesRecorder } from './events.ts';
import { type ControllerMeter, type RuntimeMetrics, runtimeMetrics } from './metrics.ts';
import { ControllerRunner } from './runner.ts';
import { TimeSlicer } from './time-slicer.ts';

export interface ElectionOptions
  extends Pick<LeaderElectorOptions, 'lease' | 'leaseMs' | 'renewMs' | 'retryMs' | 'lookMs'> {
  /** Default: the manager's identity. */
  readonly identity?: string | undefined;
}

export interface ManagerOptions {
  readonly client: Client;
  /** Field manager of applied fields; also the prefix of the annotation `<fieldManager>/shape`. */
  readonly fieldManager: string;
  /** Unique identity of this process: the pod's name and a random part. Also the instance in events. */
  readonly identity: string;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
  readonly log?: Log | undefined;
  /** Registry for metrics. Each registry can have only one manager. */
  readonly registry?: Registry | undefined;
  /** Leader election. Default: none, so this process leads at once and writes without a fence. */
  readonly election?: ElectionOptions | undefined;
  /** Namespaces to watch. Default: all. */
  readonly namespaces?: readonly string[] | undefined;
  /** How long `stop` waits for running reconciles. ms, default 15 000. */
  readonly graceMs?: number | undefined;
  /** The process is not ready after a watch has received nothing, or there was no leader, for this long. ms, default 55 000. */
  readonly stuckMs?: number | undefined;
  /** After this time the process is not alive, and should be restarted. ms, default 3 min. */
  readonly deadMs?: number | undefined;
  readonly watchTimeoutSeconds?: number | undefined;
  readonly watchIdleMs?: number | undefined;
  /** How long to wait for a server that shows an older state than before. ms, default 60 000. */
  readonly watchBehindMs?: number | undefined;
}

/**
 * A task for the leader besides its controllers. It must end when `signal` is aborted. If it fails, that is logged, and it
 * is not restarted until this process leads again.
 */
export interface LeaderTask {
  readonly name: string;
  run(signal: AbortSignal): Promise<void>;
}

export interface Health {
  readonly ok: boolean;
  /** The problems; empty if there are none. */
  readonly problems: readonly string[];
}

/**
 * Runs controllers. First the caches are filled. Reconciles begin once these are complete and this process leads.
 *
 * Guarantees: no reconcile runs before every declared kind has been listed. While another process leads, the caches are kept
 * up to date, and nothing is written. When this process no longer leads, it stops writing before another one can become the
 * leader, and then takes part in the election again. `stop` waits for running reconciles, writes the remaining events,
 * releases the lease, and then closes the watches.
 */
export class Manager {
  /** A client that writes only while this process leads. Its writes can be read from the caches at once. */
  readonly client: Client;
  readonly caches: Caches;
  readonly events: EventRecorder;
  readonly #options: ManagerOptions;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #log: Log;
  readonly #recorder: EventSeriesRecorder;
  readonly #metrics: RuntimeMetrics | undefined;
  readonly #kinds = new KindTable(coreKinds);
  readonly #memory = new ApplyMemory();
  readonly #controllers: Controller[] = [];
  readonly #meters = new Map<string, ControllerMeter>();
  readonly #tasks: LeaderTask[] = [];
  readonly #fence: LeaseFence | undefined;
  readonly #elector: LeaderElector | undefined;
  #runners: readonly ControllerRunner<KubeObject>[] = [];
  #leading = false;
  #started = false;
  readonly #stopLeading = new AbortController();
  readonly #stopCaches = new AbortController();
  #ended: Promise<unknown> = Promise.resolve();
  #watching: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | undefined;

  constructor(options: ManagerOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? Math.random;
    this.#log = options.log ?? silent;
    this.#metrics = options.registry === undefined ? undefined : runtimeMetrics(options.registry);
    const clock = this.#clock;
    const random = this.#random;
    const log = this.#log;
    const plain = options.client.with({ clock, random, log, meter: this.#metrics?.requests });
    this.caches = new Caches({
      client: plain,
      clock,
      random,
      log,
      namespaces: options.namespaces,
      timeoutSeconds: options.watchTimeoutSeconds,
      idleMs: options.watchIdleMs,
      behindMs: options.watchBehindMs,
      onRestart: (kind, why) => this.#metrics?.watchRestarted(kindText(kind), why),
    });
    this.#metrics?.storeSizes(() => this.caches.sizes());
    this.#fence = options.election === undefined ? undefined : new LeaseFence(clock);
    const fence: Fence = this.#fence ?? open;
    this.client = plain.with({ fence, onWritten: (written) => this.caches.recordWrite(written) });
    this.#recorder = new EventSeriesRecorder({
      client: plain.with({ fence }),
      clock,
      random,
      log,
      controller: options.fieldManager,
      instance: options.identity,
    });
    this.events = this.#recorder;
    if (options.election !== undefined && this.#fence !== undefined) {
      const { lease, identity = options.identity, ...times } = options.election;
      this.#metrics?.leading(lease.name, false);
      this.#elector = new LeaderElector({
        ...times,
        client: plain,
        fence: this.#fence,
        lease,
        identity,
        clock,
        random,
        log,
        onStartedLeading: (signal) => this.#lead(signal),
        onChange: (leading) => this.#metrics?.leading(lease.name, leading),
      });
    }
  }

  /** Adds a controller. Call it before {@link start}. */
  add<T extends KubeObject>(controller: Controller<T>): this {
    if (this.#started) throw new TypeError(`add controller ${controller.name} before calling start()`);
    if (this.#controllers.some((other) => other.name === controller.name)) {
      throw new TypeError(`there already is a controller "${controller.name}": give one of them another name`);
    }
    void controller.reconcile;
    for (const kind of controller.kinds) this.#kinds.add(kind);
    for (const trigger of controller.triggers) trigger.declare(this.caches);
    this.#controllers.push(controller as unknown as Controller);
    return this;
  }

  /** Adds a task for the leader. Call it before {@link start}. */
  addTask(task: LeaderTask): this {
    if (this.#started) throw new TypeError(`add task ${task.name} before calling start()`);
    this.#tasks.push(task);
    return this;
  }

  /** Whether this process leads, so that its controllers run. */
  get leading(): boolean {
    return this.#leading && (this.#fence ?? open).remainingMs() > 0;
  }

  /** Identity of the process that held the lease when it was last read. */
  get leader(): string | undefined {
    return this.#elector === undefined ? this.#options.identity : this.#elector.holder;
  }

  /**
   * Starts the watches. Resolves once all kinds are listed and this process takes part in the election, or leads if there
   * is none.
   */
  async start(): Promise<void> {
    if (this.#started) throw new TypeError('the manager has started already');
    this.#started = true;
    this.#watching = this.caches.run(this.#stopCaches.signal);
    await this.caches.whenSynced(this.#stopLeading.signal);
    this.#log.info({ objects: Object.fromEntries(this.caches.sizes()) }, 'caches are complete');
    this.#ended =
      this.#elector === undefined ? this.#lead(this.#stopLeading.signal) : this.#elector.run(this.#stopLeading.signal);
  }

  /** Stops everything in order. Resolves when nothing of this manager runs any more. Can be called repeatedly. */
  stop(): Promise<void> {
    this.#stopping ??= (async () => {
      this.#stopLeading.abort(new Error('the manager is stopping'));
      const stopCaches = () => this.#stopCaches.abort(new Error('the manager is stopping'));
      if (!this.caches.hasSynced) stopCaches();
      await this.#ended;
      stopCaches();
      await this.#watching;
    })();
    return this.#stopping;
  }

  /**
   * For `/healthz`: every watch has received something, and there has been a leader, within `deadMs`. If not, the process
   * should be restarted.
   */
  healthz(): Health {
    return health(this.#started ? this.#stuck(this.#options.deadMs ?? 180_000) : []);
  }

  /**
   * For `/readyz`: the manager has started, every kind is listed, every watch works, and there is a leader. A standby
   * replica is ready too.
   */
  readyz(): Health {
    if (!this.#started) return health(['not started']);
    if (this.#stopping !== undefined) return health(['stopping']);
    return health([...this.caches.unsynced(), ...this.#stuck(this.#options.stuckMs ?? 55_000)]);
  }

  /** Watches without data, and a missing leader, for longer than `ms`. */
  #stuck(ms: number): readonly string[] {
    const leaderless = this.#elector?.leaderless(ms);
    return [...this.caches.stuck(ms), ...(leaderless === undefined ? [] : [leaderless])];
  }

  /** Runs controllers and tasks while this process leads. Resolves when the signal is aborted and everything has ended. */
  async #lead(signal: AbortSignal): Promise<void> {
    const { fieldManager, graceMs = 15_000 } = this.#options;
    const timeSlicer = new TimeSlicer(this.#clock);
    const runners = this.#controllers.map(
      (controller) =>
        new ControllerRunner(controller, {
          client: this.client,
          caches: this.caches,
          kinds: this.#kinds,
          memory: this.#memory,
          events: this.events,
          fieldManager,
          clock: this.#clock,
          random: this.#random,
          log: this.#log,
          timeSlicer,
          meter: this.#meterOf(controller),
        }),
    );
    this.#runners = runners;
    this.#leading = true;
    for (const runner of runners) runner.start();
    const tasks = this.#tasks.map((task) =>
      Promise.resolve()
        .then(() => task.run(signal))
        .catch((err: unknown) => this.#log.error({ err, task: task.name }, 'a task of the leader failed')),
    );
    await aborted(signal);
    // Without the lease, events cannot be written, so there is no need to wait.
    const lost = this.#fence !== undefined && this.#fence.remainingMs() <= 0;
    await Promise.all([...runners.map((term) => term.stop(lost ? 0 : graceMs)), ...tasks]);
    this.#leading = false;
    if (this.#stopLeading.signal.aborted) await this.#recorder.stop();
  }

  #meterOf(controller: Controller): ControllerMeter | undefined {
    if (this.#metrics === undefined) return undefined;
    const present = this.#meters.get(controller.name);
    if (present !== undefined) return present;
    const nothing = { longest: 0, total: 0 };
    const at = this.#controllers.indexOf(controller);
    const meter = this.#metrics.controller(
      controller.name,
      controller.concurrency,
      () => this.#runners[at]?.queue.unfinished() ?? nothing,
    );
    this.#meters.set(controller.name, meter);
    return meter;
  }
}

function health(problems: readonly string[]): Health {
  return { ok: problems.length === 0, problems };
}
