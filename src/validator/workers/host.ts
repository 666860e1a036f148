import { shortErrorMessage } from '../../lib/base/index.ts';
import { LearnerStoppedError, type Updated } from '../../ml/learning/index.ts';
import type { CharterModel, CharterWorker } from '../../network/membership/index.ts';
import type { Refusal, WorkerSession } from '../../network/overlay/index.ts';
import { refusalOf, refusals } from './admission.ts';
import type { DropReason, WorkerBook } from './book.ts';
import type { Forgeries } from './forgery/build-forgeries.ts';
import { PaidTasks } from './paid-tasks.ts';
import type { Payroll } from './payroll.ts';
import { placesOf } from './places.ts';
import { PROBATION_TASKS } from './plan.ts';
import type { WorkerState } from './report.ts';
import { Session, type SessionHost, type WaitReason } from './session.ts';
import { HostedTraining, type HostedTrainingOptions, type Prepared } from './training.ts';
import { Worker } from './worker.ts';

const second = 1000;
const RETRY_MS = 30 * second;
/** A host that cannot use its workers disconnects them this often, since the Service may lead to another one by now. */
const REDIAL_MS = 20 * second;
/** The replayer holds a second copy of the model. It is closed when no worker has been connected for this long. */
const UNUSED_MS = 60 * second;
/** Workers hear that the Model is not being trained when an update is overdue by this much. */
const IDLE_MS = 3 * second;

export interface HostOptions<L>
  extends Pick<HostedTrainingOptions, 'book' | 'secret' | 'clock' | 'metrics' | 'log'>,
    Pick<SessionHost, 'self' | 'block' | 'throttle'> {
  /** The name of this validator. */
  readonly name: string;
  /** Undefined while the model is not loaded. */
  readonly learner: () => L | undefined;
  readonly prepare: (learner: L, signal: AbortSignal) => Promise<Prepared>;
  readonly payroll: Payroll;
  readonly keep: Forgeries['keep'];
  readonly isDone: () => boolean;
  /** A worker was dropped, or its first result accepted. A crash must not lose either. */
  readonly onNews: () => void;
}

/** The workers of one Model on this validator: who may join, who has a place, and who is dropped. */
export class Host<L> {
  readonly book: WorkerBook;
  readonly #options: HostOptions<L>;
  readonly #workers = new Map<string, Worker>();
  readonly #queue = new Set<Worker>();
  readonly #paid: PaidTasks;
  #model: CharterModel;
  #invited: ReadonlyMap<string, CharterWorker> = new Map();
  #attempt: { readonly learner: L; readonly stop: AbortController } | undefined;
  #training: HostedTraining | undefined;
  /** Starts and ends of trainings, one after the other. Never rejects. */
  #changes: Promise<unknown> = Promise.resolve();
  #failure: { readonly learner: L; readonly message: string; readonly retryAt: number } | undefined;
  #redialAt = 0;
  #usedAt = Number.NEGATIVE_INFINITY;
  /** Infinite during an update. */
  #updatedAt = Number.NEGATIVE_INFINITY;

  constructor(model: CharterModel, options: HostOptions<L>) {
    this.book = options.book;
    this.#options = options;
    this.#model = model;
    this.#paid = new PaidTasks({
      model: model.uid,
      payroll: options.payroll,
      depositOf: (peer) => this.#invited.get(peer)?.deposit,
      isDropped: (peer) => this.book.of(peer).dropped !== undefined,
      isReplaying: (task) => this.#training?.isReplaying(task) === true,
    });
    this.follow(model);
  }

  /** Why workers get no tasks. */
  get problem(): string | undefined {
    return this.#failure?.message;
  }

  /** See Rounds.delaysUpdate. */
  get delaysUpdate(): boolean {
    return this.#training?.rounds.delaysUpdate === true;
  }

  /** Call it with each charter, and every second. */
  follow(model: CharterModel): void {
    this.#model = model;
    this.#invited = new Map(model.workers?.map((invited) => [invited.peerId, invited]));
    for (const { peer, link } of this.#workers.values()) {
      if (this.#refusalOf(peer) === undefined) link?.check();
      else {
        link?.close();
        this.#workers.delete(peer);
        this.#paid.roundEnded(peer);
      }
    }
    // A round that a pause has left open must not hold back pay.
    if (this.#isIdle) this.#paid.roundEnded();
    else this.#paid.credit();
    this.book.keepOnly(new Set(this.#invited.keys()));
    this.#followLearner();
    this.#releaseIfUnable();
  }

  /** @throws Refusal */
  join(peer: string, session: string, disconnect: () => void): WorkerSession {
    const { name, book, keep, metrics, log } = this.#options;
    const refusal = this.#refusalOf(peer);
    if (refusal !== undefined) throw refusal;
    const worker = this.#workers.get(peer) ?? new Worker(peer);
    this.#workers.set(peer, worker);
    if (worker.link !== undefined) {
      if (worker.link.session !== session) throw refusals.duplicate();
      worker.link.close();
    }
    const model = this.#model.name;
    const link = new Session(worker, session, {
      ...this.#options,
      names: { host: name, model },
      queue: this.#queue,
      disconnect,
      refusal: () => this.#refusalOf(peer),
      setup: () => this.#training?.setup,
      waitReason: () => this.#waitReason(worker),
      moved: (kind, bytes) => metrics.bytes.inc({ model, kind }, bytes),
      malformed: () => this.drop(peer, 'malformed'),
      reserve: (task) => this.#paid.reserve(peer, task),
      ended: (task, outcome, result) => {
        this.#paid.ended(task, outcome === 'accepted');
        metrics.tasks.inc({ model, outcome });
        if (outcome === 'late') book.add(peer, 'late');
        else if (result !== undefined)
          this.#training?.sample({ peer, task, result: result.bytes }, ({ message: setup }) =>
            keep({ model: this.#model.uid, worker: this.#invited.get(peer), setup, task: task.inputs, result }),
          );
        if (outcome !== 'accepted') return;
        book.add(peer, 'tasks');
        book.add(peer, 'rows', task.rows);
        if (book.of(peer).tasks === 1) this.#options.onNews();
        metrics.rows.inc({ model }, task.rows);
      },
    });
    worker.link = link;
    log.debug({ peer, worker: this.#invited.get(peer)?.name }, 'a worker has joined');
    this.#followLearner();
    return link;
  }

  /** Runs an update of the learner, as a part of a round if workers are ready. */
  async update(own: () => Promise<Updated>): Promise<Updated> {
    this.#updatedAt = Number.POSITIVE_INFINITY;
    try {
      return await (this.#training?.rounds.update(own) ?? own());
    } finally {
      this.#updatedAt = this.#options.clock.monotonic();
    }
  }

  /** The invited workers that have ever joined, by peer id. */
  states(): ReadonlyMap<string, WorkerState> {
    const placed = new Set(this.#placed());
    const stateOf = (peer: string): WorkerState => {
      const [worker, { dropped, passed }] = [this.#workers.get(peer), this.book.of(peer)];
      if (dropped !== undefined) return 'dropped';
      if (worker?.link === undefined) return 'away';
      if (!placed.has(worker)) return this.#queue.has(worker) || this.#options.isDone() ? 'waiting' : 'loading';
      return passed < PROBATION_TASKS ? 'probation' : 'working';
    };
    return new Map([...this.#workers.keys(), ...this.book.peers()].map((peer) => [peer, stateOf(peer)]));
  }

  async close(): Promise<void> {
    for (const { link } of this.#workers.values()) link?.close();
    this.#endTraining();
    await this.#changes;
  }

  #refusalOf(peer: string): Refusal | undefined {
    const { name, clock } = this.#options;
    const refusal = refusalOf(this.#invited.get(peer), this.book.of(peer).dropped, clock.now());
    // Connections outlast a move of the Service, and would split the workers between two hosts.
    return refusal ?? ((this.#model.workersHost ?? name) === name ? undefined : refusals.notHost());
  }

  #placed(): readonly Worker[] {
    return placesOf(this.#queue, this.#model);
  }

  /** The longest wait of the exchange loop. */
  get #maxGapMs(): number {
    return 1.5 * this.#model.spec.learning.waitMilliseconds;
  }

  get #isIdle(): boolean {
    return this.#options.clock.monotonic() - this.#updatedAt > this.#maxGapMs + IDLE_MS;
  }

  /** See RollbackLedger.pausedUntil. */
  get #isPaused(): boolean {
    return this.#model.rollback?.pausedUntil !== undefined;
  }

  #waitReason(worker: Worker): WaitReason {
    if (this.#isIdle) return this.#options.isDone() ? 'finished' : 'idle';
    if (this.problem !== undefined) return 'unable';
    if (this.#isPaused) return 'paused';
    if (this.#training && !this.#paid.affords(worker.peer, this.#training.batchSize)) return 'unfunded';
    return this.#queue.has(worker) && !this.#placed().includes(worker) ? 'full' : 'busy';
  }

  /** The connection stays until the next {@link follow}, so that the worker hears why. */
  drop(peer: string, reason: DropReason, details: object = {}): void {
    if (this.book.of(peer).dropped !== undefined) return;
    this.book.set(peer, { dropped: reason });
    this.#workers.get(peer)?.link?.reset();
    this.#training?.dropped(peer);
    this.#options.log.warn({ peer, worker: this.#invited.get(peer)?.name, reason, ...details }, 'dropped a worker');
    this.#options.onNews();
  }

  #releaseIfUnable(): void {
    const now = this.#options.clock.monotonic();
    const idle = this.#attempt === undefined ? [...this.#workers.values()].flatMap(({ link }) => link ?? []) : [];
    if (idle.length > 0 && now < this.#redialAt) return;
    for (const link of idle) link.close();
    this.#redialAt = now + REDIAL_MS;
  }

  #followLearner(): void {
    const now = this.#options.clock.monotonic();
    if (this.#training?.hasReplays || [...this.#workers.values()].some(({ link }) => link)) this.#usedAt = now;
    const wanted = now - this.#usedAt < UNUSED_MS ? this.#options.learner() : undefined;
    // A failure outlasts the workers. Otherwise the operator would send them back here.
    if (this.#options.learner() !== this.#failure?.learner) this.#failure = undefined;
    const learner = now >= (this.#failure?.retryAt ?? 0) ? wanted : undefined;
    if (learner === this.#attempt?.learner) return;
    this.#endTraining();
    if (learner === undefined) return;
    const stop = new AbortController();
    const onError = (error: unknown): void => {
      if (stop.signal.aborted) return;
      this.#endTraining();
      // The thread for replays ends with the same error, and that is a problem.
      if (error instanceof LearnerStoppedError && learner !== this.#options.learner()) return;
      this.#options.log.warn({ err: error }, 'cannot give tasks to workers, and trains without them');
      this.#failure = {
        learner,
        message: shortErrorMessage(error),
        retryAt: this.#options.clock.monotonic() + RETRY_MS,
      };
    };
    this.#attempt = { learner, stop };
    this.#changes = this.#changes.then(() => this.#startTraining(learner, stop.signal, onError)).catch(onError);
  }

  async #startTraining(learner: L, signal: AbortSignal, onError: (error: unknown) => void): Promise<void> {
    const prepared = await this.#options.prepare(learner, signal);
    if (signal.aborted) return void (await prepared.replayer.close());
    this.#failure = undefined;
    this.#training = new HostedTraining({
      ...this.#options,
      ...prepared,
      model: this.#model.name,
      maxGapMs: this.#maxGapMs,
      placed: () => (this.#isPaused ? [] : this.#placed()),
      fit: (round) => this.#paid.fit(round, prepared),
      onMerged: () => this.#paid.roundEnded(),
      isAdmitted: ({ peer }) => this.#refusalOf(peer) === undefined,
      drop: (peer, reason, details) => this.drop(peer, reason, details),
      onError,
    });
    for (const { link } of this.#workers.values()) link?.reset();
  }

  #endTraining(): void {
    this.#attempt?.stop.abort();
    this.#attempt = undefined;
    this.#paid.trainingEnds();
    this.#changes = Promise.allSettled([this.#changes, this.#training?.close()]);
    this.#training = undefined;
    for (const { link } of this.#workers.values()) link?.reset();
  }
}
