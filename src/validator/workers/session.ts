import type { CID } from 'multiformats/cid';
import { type Clock, sleep } from '../../lib/base/index.ts';
import {
  type Assignment,
  Refusal,
  type ResultOutcome,
  type SignedResult,
  verifyWork,
  type WorkerSession,
  workDigest,
} from '../../network/overlay/index.ts';
import { Wakeup } from '../wakeup.ts';
import { refusals } from './admission.ts';
import type { Throttle } from './downloads.ts';
import { nextSpeed } from './plan.ts';
import type { IssuedTask, Worker, WorkerLink } from './worker.ts';

/** How long a request for a task is held. */
const POLL_MS = 5_000;
/** A worker without a task loses its place if it asks for none. */
const MAX_QUIET_MS = 30_000;

export type WaitReason = Extract<Assignment, { kind: 'wait' }>['reason'];

export interface Setup {
  readonly message: Extract<Assignment, { kind: 'setup' }>;
  readonly resultBytes: number;
}

/** What a session needs of its host. */
export interface SessionHost {
  readonly self: string;
  readonly names: WorkerSession['names'];
  readonly clock: Clock;
  /** The workers that have loaded the setup. The first ones have the places. */
  readonly queue: Set<Worker>;
  refusal(): Refusal | undefined;
  setup(): Setup | undefined;
  waitReason(): WaitReason;
  block(cid: CID): Promise<Uint8Array | undefined>;
  readonly throttle: Throttle;
  moved(kind: 'setup' | 'task' | 'result', bytes: number): void;
  /** @returns false if the task could not be paid */
  reserve(task: IssuedTask): boolean;
  ended(task: IssuedTask, outcome: ResultOutcome | 'lost', result?: SignedResult): void;
  malformed(): void;
  disconnect(): void;
}

/** Answers the requests of one connected worker. It has one task at a time, and each task ends exactly once. */
export class Session implements WorkerSession, WorkerLink {
  readonly session: string;
  readonly names: WorkerSession['names'];
  readonly #worker: Worker;
  readonly #host: SessionHost;
  readonly #wakeup: Wakeup;
  #task: IssuedTask | undefined;
  /** The digests of the task, once it was sent. */
  #sent: { readonly setup: string; readonly start: string; readonly batches: string } | undefined;
  #lastId = 0;
  #resultBytes = 0;
  #isAsking = false;
  #told: WaitReason | undefined;
  #heardAt = 0;

  constructor(worker: Worker, session: string, host: SessionHost) {
    this.session = session;
    this.names = host.names;
    this.#worker = worker;
    this.#host = host;
    this.#wakeup = new Wakeup((ms, signal) => sleep(host.clock, ms, signal));
  }

  async next(loaded: string | undefined, signal: AbortSignal): Promise<Assignment> {
    this.#admit();
    if (this.#isAsking) throw new Refusal('busy', 'A worker asks for one task at a time.');
    if (this.#sent !== undefined) this.#giveUp();
    this.#isAsking = true;
    try {
      const due = this.#heardAt + POLL_MS;
      for (;;) {
        const next = this.#assignment(loaded);
        const left = due - this.#host.clock.monotonic();
        if (next.kind === 'setup') await this.#download(async () => next.bytes, signal);
        if (next.kind !== 'wait' || left <= 0 || (next.reason !== 'busy' && next.reason !== this.#told)) {
          this.#told = next.kind === 'wait' ? next.reason : undefined;
          return next;
        }
        await this.#wakeup.sleep(left, signal);
        signal.throwIfAborted();
        this.#admit();
      }
    } finally {
      this.#isAsking = false;
    }
  }

  maxResultBytes(): number {
    return this.#resultBytes;
  }

  async submit(result: SignedResult): Promise<ResultOutcome> {
    const { id, bytes, signature, computeMs } = result;
    this.#admit();
    const [host, worker, task, sent] = [this.#host, this.#worker, this.#task, this.#sent];
    host.moved('result', bytes.byteLength);
    if (task === undefined || sent === undefined || id !== this.#lastId) return 'late';
    const statement = { host: host.self, id, ...sent, result: workDigest(bytes) };
    if (bytes.byteLength !== this.#resultBytes || !verifyWork(statement, signature, worker.peer)) {
      host.malformed();
      throw refusals.dropped('malformed');
    }
    const { start, batches } = task.inputs;
    worker.speed = nextSpeed(worker.speed, {
      work: task.share * task.updates,
      elapsedMs: this.#heardAt - task.issuedAt,
      computeMs,
      rowsPart: batches.byteLength / (batches.byteLength + start.byteLength + bytes.byteLength),
    });
    const outcome = task.isProbation ? 'probation' : task.settle(bytes) ? 'accepted' : 'late';
    this.#end(task, outcome, result);
    return outcome;
  }

  async chunk(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    this.#admit();
    const bytes = await this.#download(() => this.#host.block(cid), signal);
    if (bytes === undefined) throw new Refusal('not-here', 'The host has no such block of the base.');
    return bytes;
  }

  leave(): void {
    if (this.#worker.link !== this) return;
    this.reset();
    this.#worker.link = undefined;
  }

  isFree(): boolean {
    return this.#task === undefined;
  }

  give(task: IssuedTask): void {
    if (!this.#host.reserve(task)) {
      task.settle();
      return;
    }
    this.#task = task;
    this.#worker.givenAt = task.issuedAt;
    this.#wakeup.wake();
  }

  reset(): void {
    this.#giveUp();
    this.#host.queue.delete(this.#worker);
    this.#wakeup.wake();
  }

  check(): void {
    const due = this.#task ? this.#task.issuedAt + this.#task.timeoutMs : this.#heardAt + MAX_QUIET_MS;
    if (this.#host.clock.monotonic() > due) this.reset();
  }

  close(): void {
    this.leave();
    this.#host.disconnect();
  }

  #admit(): void {
    const refusal = this.#host.refusal() ?? (this.#worker.link === this ? undefined : refusals.notHost());
    if (refusal !== undefined) throw refusal;
    this.#heardAt = this.#host.clock.monotonic();
  }

  #assignment(loaded: string | undefined): Assignment {
    const [host, task, setup] = [this.#host, this.#task, this.#host.setup()];
    const isLoaded = setup !== undefined && setup.message.digest === loaded;
    if (isLoaded) host.queue.add(this.#worker);
    else if (host.queue.has(this.#worker)) this.reset();
    if (!isLoaded || task === undefined) {
      const reason = host.waitReason();
      // Nobody should download a base for a Model that is finished.
      return setup && !isLoaded && reason !== 'finished' ? setup.message : { kind: 'wait', reason, retryMs: 0 };
    }
    const { start, batches } = task.inputs;
    this.#sent = { setup: setup.message.digest, start: task.startDigest, batches: workDigest(batches) };
    this.#resultBytes = setup.resultBytes;
    host.moved('task', start.byteLength + batches.byteLength);
    return { kind: 'task', id: ++this.#lastId, start, batches, timeoutMs: task.timeoutMs };
  }

  async #download(...request: Parameters<Throttle>): ReturnType<Throttle> {
    const bytes = await this.#host.throttle(...request);
    this.#host.moved('setup', bytes?.byteLength ?? 0);
    return bytes;
  }

  #giveUp(): void {
    if (this.#task === undefined) return;
    this.#task.settle();
    // The next task is small, in case this one was too much.
    this.#worker.speed = undefined;
    this.#end(this.#task, 'lost');
  }

  #end(task: IssuedTask, outcome: ResultOutcome | 'lost', result?: SignedResult): void {
    this.#task = undefined;
    this.#sent = undefined;
    if (!this.#worker.ended(outcome === 'late' || outcome === 'lost')) this.#host.queue.delete(this.#worker);
    this.#host.ended(task, outcome, result);
  }
}
