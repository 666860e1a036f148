/** A host whose workers forge results, with the operator's ledger of rollbacks. A round stands for one second. */
import { seeded } from '../../src/lib/base/index.ts';
import { TaskRunner } from '../../src/ml/learning/compute.ts';
import type { Snapshot, TaskResult } from '../../src/ml/learning/index.ts';
import type { Engine } from '../../src/ml/learning/thread/engine.ts';
import { type LiableWorker, rollbacksOf } from '../../src/network/membership/index.ts';
import { EMPTY_LEDGER, nextLedger, progressAt } from '../../src/operator/workers/rollback/ledger.ts';
import { type Cheat, honest, resultOf } from './cheats.ts';
import { REPLAY_LAG, REPLAYED } from './training.ts';
import { engineOf, log, type Workload } from './workloads.ts';

const WORKERS = { honest: 6, attackers: 2 } as const;
/** In rounds: between versions, from a drop to the conviction, and the probation of a new identity. */
const ROUNDS = { version: 2, conviction: 3, probation: 4 } as const;

export interface Attack {
  readonly workload: Workload;
  readonly seed: number;
  /** The steps that the final weights have had. */
  readonly steps: number;
  readonly cheat?: Cheat | undefined;
  readonly hasRollback?: boolean;
  /** A dropped attacker gets a new identity at once. */
  readonly comesBack?: boolean;
}

export interface Attacked {
  /** The caller disposes of it. */
  readonly host: Engine;
  /** The steps of the host, with those that were discarded. */
  readonly trainedSteps: number;
  readonly rollbacks: number;
  /** The forged results in the final weights, by whether their authors were dropped. */
  readonly forgeries: Readonly<Record<'ofDropped' | 'ofOthers', number>>;
}

interface Identity {
  readonly key: LiableWorker['key'];
  readonly cheat: Cheat | undefined;
  /** The rounds in which it first works, is dropped, and is convicted. */
  readonly from: number;
  droppedAt: number;
  convictedAt: number;
}

export async function attack({ workload, seed, steps, cheat, hasRollback, comesBack }: Attack): Promise<Attacked> {
  let host = await engineOf(workload, seed);
  const { bytes: setup, resultBytes } = host.taskSetup();
  const runner = await TaskRunner.create({ setup, base: workload.base, threads: 1, log });
  const random = seeded(seed);
  const identities: Identity[] = [];
  const enlist = (how: Cheat | undefined, from: number): void =>
    void identities.push({
      key: `0x${identities.length}`,
      cheat: how,
      from,
      droppedAt: Infinity,
      convictedAt: Infinity,
    });
  for (let at = 0; at < WORKERS.attackers + WORKERS.honest; at++) enlist(at < WORKERS.attackers ? cheat : undefined, 0);
  const versions = new Map<number, Snapshot>();
  let [ledger, newestAge] = [EMPTY_LEDGER, 0];
  let forged: { readonly age: number; readonly author: Identity }[] = [];

  const trainRound = (round: number): void => {
    const isPaused = ledger.pausedUntil !== undefined;
    const present = isPaused ? [] : identities.filter(({ from, droppedAt }) => from <= round && round < droppedAt);
    const tasks = isPaused ? [] : host.openRound({ updates: workload.updates, shares: present.map(() => 1) })?.tasks;
    for (let nth = 0; nth < workload.updates; nth++) host.update();
    const results = present.flatMap((worker, at): TaskResult[] => {
      const task = tasks?.[at];
      const result = task && resultOf(worker.cheat ?? honest, { task, other: task, runner, weights: resultBytes / 2 });
      if (task === undefined || result === undefined) return [];
      const isWrong = ({ verdict }: { readonly verdict: string }): boolean =>
        verdict === 'failed' || verdict === 'forged';
      if (worker.cheat !== undefined && random() < REPLAYED && isWrong(runner.replay(task, result))) {
        worker.droppedAt = Math.min(worker.droppedAt, round + 1 + REPLAY_LAG);
        if (isWrong(runner.examine(task, result, round))) worker.convictedAt = worker.droppedAt + ROUNDS.conviction;
      }
      return [{ task: at, result }];
    });
    if (host.closeRound(results).isApplied)
      forged.push(...present.filter((one) => one.cheat).map((author) => ({ age: host.age, author })));
  };

  const followLedger = async (round: number): Promise<void> => {
    const before = ledger;
    ledger = nextLedger(before, {
      now: round,
      windowSeconds: 21_600,
      admitted: identities.filter(({ droppedAt }) => round < droppedAt).map(({ key }) => key),
      admittedBefore: [],
      maxLeft: 256,
      unmerged: [],
      convicted: identities.filter(({ convictedAt }) => convictedAt <= round).map(({ key }) => ({ key, name: key })),
      newestAge,
      versions: [{ version: String(newestAge), age: newestAge }],
      resumedAt: newestAge > (before.done.at(-1)?.from ?? 0) ? newestAge : undefined,
    });
    const last = ledger.done.at(-1);
    if (last === undefined || last.number === rollbacksOf({ rollback: before })) return;
    host.dispose();
    host = await engineOf(workload, seed);
    host.load({ ...structuredClone(versions.get(last.to.age) ?? host.snapshot()), age: last.from });
    forged = forged.filter(({ age }) => age <= last.to.age);
  };

  const isTrained = (): boolean => progressAt(ledger, host.age) >= steps;
  const isAwaited = (round: number): boolean =>
    identities.some(({ convictedAt }) => round <= convictedAt && convictedAt < Infinity);
  let [round, trainedSteps] = [0, 0];
  for (; !isTrained() || isAwaited(round); round++) {
    for (const _dropped of identities.filter(({ droppedAt }) => droppedAt === round)) {
      host.clearMomentum();
      if (comesBack) enlist(cheat, round + ROUNDS.probation);
    }
    if (hasRollback) await followLedger(round);
    if (isTrained()) continue;
    const ageBefore = host.age;
    trainRound(round);
    trainedSteps += host.age - ageBefore;
    if (round % ROUNDS.version > 0 && !isTrained()) continue;
    newestAge = host.age;
    versions.set(newestAge, structuredClone(host.snapshot()));
  }
  runner.close();
  const ofDropped = forged.filter(({ author }) => author.droppedAt < Infinity).length;
  const forgeries = { ofDropped, ofOthers: forged.length - ofDropped };
  return { host, trainedSteps, rollbacks: rollbacksOf({ rollback: ledger }), forgeries };
}
