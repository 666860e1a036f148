/** A real host in virtual time. Its learner, its replays and its workers only take time, and a result is one byte. */
import { pino } from 'pino';
import { Registry } from 'prom-client';
import { seeded } from '../../../../src/lib/base/index.ts';
import type { Replay, RoundPlan } from '../../../../src/ml/learning/index.ts';
import {
  type CharterModel,
  type CharterWorker,
  generateIdentity,
  parseIdentity,
} from '../../../../src/network/membership/index.ts';
import { Refusal, type ResultOutcome, type WorkerSession, workDigest } from '../../../../src/network/overlay/index.ts';
import { signWork } from '../../../../src/network/overlay/workers/protocol.ts';
import { WorkerBook } from '../../../../src/validator/workers/book.ts';
import { Host } from '../../../../src/validator/workers/host.ts';
import { workerMetrics } from '../../../../src/validator/workers/metrics.ts';
import { Payroll } from '../../../../src/validator/workers/payroll.ts';
import type { Prepared } from '../../../../src/validator/workers/training.ts';
import { VirtualTime } from '../../network/chunks/swarm/simulation.ts';
import { digits } from '../flock.ts';

/** The host's time for an update, which is also the shortest round. */
const UPDATE_MS = 1000;
export const RESULTS = {
  honest: Uint8Array.of(1, 1),
  lazy: Uint8Array.of(0, 0),
  notFinite: Uint8Array.of(255, 255),
} as const;
const costOf = (batches: Uint8Array): number => UPDATE_MS * Number(Buffer.from(batches).toString());

export interface Behaviour {
  /** Its time as a multiple of the host's. */
  slowness: number;
  transferMs: number;
  result: Uint8Array;
  /** The host that it names in its signatures. */
  signsFor: string;
}

export interface Simulated extends Behaviour {
  readonly peer: string;
  readonly session: WorkerSession;
  readonly outcomes: ResultOutcome[];
  lastWait?: string;
  refusal?: string;
}

export class Simulation {
  readonly time = new VirtualTime();
  readonly payroll = new Payroll(async () => undefined, this.time);
  readonly host: Host<object>;
  readonly plans: RoundPlan[] = [];
  /** How each sampled result has left the queue of replays. */
  readonly kept: (Replay['verdict'] | undefined)[] = [];
  readonly merged: Uint8Array[] = [];
  invited: CharterWorker[] = [];
  workersHost = 'host';
  learner: object | undefined = {};
  prepareError: Error | undefined;
  replaySlowness = 1;
  verdictOf = (result: Uint8Array): Replay['verdict'] => (result === RESULTS.honest ? 'passed' : 'forged');
  openReplayers = 0;
  clearedMomentum = 0;
  isDone = false;
  readonly #model: CharterModel;

  constructor(max = 16) {
    this.#model = digits({ learning: { workers: { admit: 'Invited', max } }, serving: { version: 'best' } });
    this.host = new Host(this.#model, {
      name: 'host',
      self: 'host',
      book: new WorkerBook(async () => undefined),
      payroll: this.payroll,
      learner: () => this.learner,
      prepare: async () => this.#prepare(),
      isDone: () => this.isDone,
      block: async () => undefined,
      throttle: async () => undefined,
      keep: () => (verdict) => void this.kept.push(verdict),
      onNews: () => undefined,
      secret: seeded(1),
      clock: this.time,
      metrics: workerMetrics(new Registry()),
      log: pino({ level: 'silent' }),
    });
  }

  get uid(): string {
    return this.#model.uid;
  }

  follow(): void {
    this.host.follow({ ...this.#model, workers: this.invited, workersHost: this.workersHost });
  }

  /** Invites workers, and lets them join. */
  async add(count: number, behaviour: Partial<Behaviour> = {}): Promise<[Simulated, ...Simulated[]]> {
    const identities = await Promise.all(Array.from({ length: count }, generateIdentity));
    this.invited.push(...identities.map(({ peerId }) => ({ peerId, name: 'worker', notAfter: 2 ** 32 })));
    this.follow();
    const workers = identities.map(({ key, peerId: peer }) => {
      const session = this.host.join(peer, 'session', () => undefined);
      const usual = { slowness: 1, transferMs: 0, result: RESULTS.honest, signsFor: 'host' };
      const worker: Simulated = { ...usual, ...behaviour, peer, session, outcomes: [] };
      this.#work(worker, key).catch((error: unknown) => {
        if (!(error instanceof Refusal)) throw error;
        worker.refusal = error.code;
      });
      return worker;
    });
    return workers as [Simulated, ...Simulated[]];
  }

  /** @returns the time that it took, as a multiple of that without workers */
  async train(updates: number): Promise<number> {
    const started = this.time.now();
    for (let age = 0; age < updates; age++) {
      this.follow();
      await this.time.until(this.host.update(() => this.time.sleep(UPDATE_MS).then(() => ({ age, loss: 1 }))));
    }
    return (this.time.now() - started) / (updates * UPDATE_MS);
  }

  stateOf({ peer }: Simulated): string | undefined {
    return this.host.states().get(peer);
  }

  async #work(worker: Simulated, key: Uint8Array): Promise<void> {
    const [identity, { signal }] = [parseIdentity(key), new AbortController()];
    for (let setup = ''; ; ) {
      const next = await worker.session.next(setup, signal);
      if (next.kind === 'setup') setup = next.digest;
      if (next.kind === 'wait') worker.lastWait = next.reason;
      if (next.kind !== 'task') continue;
      const [{ id }, bytes, computeMs] = [next, worker.result, worker.slowness * costOf(next.batches)];
      await this.time.sleep(computeMs + worker.transferMs);
      const digests = {
        setup,
        start: workDigest(next.start),
        batches: workDigest(next.batches),
        result: workDigest(bytes),
      };
      const signature = signWork({ host: worker.signsFor, id, ...digests }, identity);
      worker.outcomes.push(await worker.session.submit({ id, bytes, computeMs, signature }));
    }
  }

  #prepare(): Prepared {
    if (this.prepareError !== undefined) throw this.prepareError;
    const bytes = new Uint8Array(1000);
    this.openReplayers++;
    return {
      stepsPerUpdate: 100,
      batchSize: 1,
      setup: { message: { kind: 'setup', bytes, digest: workDigest(bytes) }, resultBytes: 2 },
      replayer: {
        replay: async ({ batches }, result) => {
          await this.time.sleep(this.replaySlowness * costOf(batches));
          return { verdict: this.verdictOf(result), distance: 0 };
        },
        close: async () => this.openReplayers--,
      },
      learner: {
        openRound: async ({ updates, shares }) => {
          this.plans.push({ updates, shares });
          const sized = (share: number) => ({ share, rows: Math.round(100 * share * updates), steps: 100 * updates });
          return {
            updates,
            tasks: shares.map((share) => ({
              ...sized(share),
              start: bytes,
              batches: Buffer.from(`${share * updates}`),
            })),
          };
        },
        closeRound: async (results) => {
          this.merged.push(...results.map(({ result }) => result));
          const refused = results.filter(({ result }) => result === RESULTS.notFinite);
          return { isApplied: true, refused: refused.map(({ task }) => ({ task, reason: 'NaN' })) };
        },
        clearMomentum: async () => void this.clearedMomentum++,
      },
    };
  }
}
