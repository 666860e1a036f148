/**
 * A host and its workers on the virtual clock. The plan, the rounds, the tasks and the outer step are those of the product, and only their
 * time is charged from a table. Each participant has one core, and replays have another.
 */
import { generateIdentity, type Identity, parseIdentity } from '../../../src/network/membership/index.ts';
import { type WorkerSession, workDigest } from '../../../src/network/overlay/index.ts';
import { signWork } from '../../../src/network/overlay/workers/protocol.ts';
import type { Prepared } from '../../../src/validator/workers/training.ts';
import { VirtualClock } from '../../learning/clock.ts';
import { type LossPoint, secondsToLoss } from '../../models/loss-curve.ts';
import type { Workload } from '../workloads.ts';
import { Core, clockOf, elapse, type Thread } from './cores.ts';
import { type Counted, countedOf, workOf } from './counted.ts';
import { startHost } from './hosting.ts';
import type { Prices } from './prices.ts';

/** The loss is measured whenever the time has grown by this factor, from this share of the limit on. */
const MEASURED = { growth: 1.12, from: 0.15 } as const;
/** For a version, a validator of the scaling benchmark evaluates 24 test rows and 12 validation rows of about 100 tokens. */
const VERSION = { steps: 100, tokens: 3600 } as const;
const HOST = 'host';

export type HostPurpose = 'training' | 'network' | 'tasks and mean' | 'loss check' | 'versions';

export interface Race {
  readonly workload: Workload;
  readonly seed: number;
  readonly workers: number;
  readonly prices: Prices;
  readonly maxSeconds: number;
  /** A loss on the test rows. Absent: only the last weights are measured. */
  readonly target?: number;
}

export interface Raced {
  readonly curve: readonly LossPoint[];
  /** Infinite if the target was missed. */
  readonly seconds: number;
  /** The rows that were merged or trained by the host, in a second. */
  readonly rowsPerSecond: number;
  /** Shares of the time. */
  readonly host: Readonly<Partial<Record<HostPurpose, number>>>;
  readonly workersComputing: number;
  readonly counts: {
    readonly rounds: number;
    readonly discarded: number;
    readonly tasks: number;
    readonly late: number;
  };
}

export async function race(options: Race): Promise<Raced> {
  const { seed, prices, maxSeconds, target } = options;
  using counted = await countedOf(options.workload, seed);
  const { engine, batchSize } = counted;
  const stage = new Stage(counted, prices);
  const { time, rounds } = stage;
  const identities = await Promise.all(Array.from({ length: options.workers }, generateIdentity));
  const workers = identities.map(({ peerId }) => peerId);
  const host = startHost({ self: HOST, workers, prepared: stage.prepared(), clock: stage.clock, seed });
  const working = identities.map(({ peerId, key }) =>
    stage.work(
      host.join(peerId, 'session', () => undefined),
      parseIdentity(key),
    ),
  );

  const curve: LossPoint[] = [];
  const train = async (): Promise<void> => {
    for (let due = target === undefined ? maxSeconds : MEASURED.from * maxSeconds; ; ) {
      await host.update(() => stage.update());
      const seconds = time.now / 1000;
      if (seconds < due) continue;
      const { loss } = engine.evaluate();
      curve.push({ seconds, loss });
      if (seconds >= maxSeconds || loss <= (target ?? loss)) return;
      due = Math.min(maxSeconds, seconds * MEASURED.growth);
    }
  };
  await stage.until(Promise.race([train(), ...working]));

  const { tasks, late, rows } = host.book.total;
  return {
    curve,
    seconds: secondsToLoss(target ?? Number.POSITIVE_INFINITY, curve),
    rowsPerSecond: (1000 * (rows + engine.age * batchSize)) / time.now,
    host: Object.fromEntries(Object.entries(stage.core.spent).map(([purpose, ms]) => [purpose, ms / time.now])),
    workersComputing: stage.workersMs / time.now / Math.max(1, workers.length),
    counts: { ...rounds, tasks, late },
  };
}

/** Does the real work, and lets its price pass on the clock. */
class Stage {
  readonly time = new VirtualClock();
  readonly core = new Core<HostPurpose>(this.time);
  readonly rounds = { rounds: 0, discarded: 0 };
  workersMs = 0;
  readonly #main: Thread<HostPurpose> = this.core.thread();
  readonly #learner: Thread<HostPurpose> = this.core.thread();
  readonly clock = clockOf(this.time, () => this.#main('network', 0));
  readonly #counted: Counted;
  readonly #prices: Prices;

  constructor(counted: Counted, prices: Prices) {
    this.#counted = counted;
    this.#prices = prices;
  }

  /** Runs the clock until the promise has settled. */
  async until(end: Promise<void>): Promise<void> {
    let isOver = false;
    const ended = end.finally(() => {
      isOver = true;
    });
    ended.catch(() => undefined);
    while (!isOver) await this.time.runUntil(this.time.now + 1);
    await ended;
  }

  async update(): Promise<ReturnType<Counted['engine']['update']>> {
    const { engine, tokens, localSteps } = this.#counted;
    const before = tokens.trained;
    const updated = engine.update();
    await this.#learner('training', this.#trainingMs({ steps: localSteps, tokens: tokens.trained - before }));
    await this.#learner('versions', (localSteps / VERSION.steps) * VERSION.tokens * this.#prices.evaluatedToken);
    return updated;
  }

  prepared(): Prepared {
    const { engine, tokens, batchSize, localSteps } = this.#counted;
    const { bytes, resultBytes } = engine.taskSetup();
    const prices = this.#prices;
    return {
      batchSize,
      stepsPerUpdate: localSteps,
      setup: { message: { kind: 'setup', bytes, digest: workDigest(bytes) }, resultBytes },
      replayer: {
        // The same executor would give the same bits, so a replay only takes its time.
        replay: async (task) => {
          await elapse(this.time, this.#trainingMs(workOf(task)));
          return { verdict: 'passed', distance: 0 };
        },
        close: async () => undefined,
      },
      learner: {
        openRound: async (plan) => {
          await this.#learner('tasks and mean', prices.issue * plan.shares.length);
          return engine.openRound(plan);
        },
        closeRound: async (results) => {
          const before = tokens.evaluated;
          const outcome = engine.closeRound(results);
          await this.#learner('tasks and mean', prices.merge * results.length);
          await this.#learner('loss check', prices.evaluatedToken * (tokens.evaluated - before));
          if (results.length > 0) this.rounds.rounds += 1;
          if (results.length > 0 && !outcome.isApplied) this.rounds.discarded += 1;
          return outcome;
        },
        clearMomentum: async () => engine.clearMomentum(),
      },
    };
  }

  /** Is a worker for ever. Each end pays half of a transfer for the task, and half for the result. */
  async work(session: WorkerSession, identity: Identity): Promise<never> {
    const { hostTransfer, workerTransfer } = this.#prices;
    const { signal } = new AbortController();
    for (let setup = ''; ; ) {
      const next = await session.next(setup, signal);
      if (next.kind === 'setup') setup = next.digest;
      if (next.kind !== 'task') continue;
      await this.#main('network', hostTransfer / 2);
      const trainingMs = this.#trainingMs(workOf(next));
      await elapse(this.time, workerTransfer + trainingMs);
      this.workersMs += trainingMs;
      const { id, start, batches } = next;
      const bytes = this.#counted.runner.compute({ start, batches });
      const digests = { setup, start: workDigest(start), batches: workDigest(batches), result: workDigest(bytes) };
      const signature = signWork({ host: HOST, id, ...digests }, identity);
      await this.#main('network', hostTransfer / 2);
      await session.submit({ id, bytes, computeMs: Math.round(trainingMs), signature });
    }
  }

  #trainingMs({ steps, tokens }: { readonly steps: number; readonly tokens: number }): number {
    return steps * this.#prices.step + tokens * this.#prices.trainedToken;
  }
}
