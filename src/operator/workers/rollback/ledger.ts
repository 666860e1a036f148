/**
 * Decides which versions are kept as restore points, and when training goes back to one. Pure. See ADR 125.
 *
 * Guarantees:
 * - A worker causes at most one rollback.
 * - After the first rollback, at least as many updates are kept as are discarded, however many workers are convicted.
 */
import { MAX_ROLLBACKS } from '../../../api/index.ts';
import {
  type LiableWorker,
  MAX_RESTORE_POINTS,
  type RestorePoint,
  type Rollback,
  type RollbackLedger,
} from '../../../network/membership/index.ts';

type Key = LiableWorker['key'];

export interface RollbackWorld {
  /** Unix seconds. */
  readonly now: number;
  readonly windowSeconds: number;
  /** The workers that the next charter lets work. */
  readonly admitted: readonly Key[];
  /** Those of the recorded charter. If the ledger lacks one, it has worked before the Model opted in. */
  readonly admittedBefore: readonly Key[];
  /** How many workers that have left are remembered. */
  readonly maxLeft: number;
  /** Workers that were dropped before any result of theirs was merged. */
  readonly unmerged: readonly Key[];
  /** Workers with a result that has failed the replays of a quorum. */
  readonly convicted: readonly { readonly key: Key; readonly name: string }[];
  /** The age of the newest version; 0 if there is none. */
  readonly newestAge: number;
  /** The versions that could become a restore point now, in the order of preference. */
  readonly versions: readonly Pick<RestorePoint, 'version' | 'age' | 'isHeld'>[];
  /** The age of a version that was trained after the last rollback, once a quorum has one. */
  readonly resumedAt: number | undefined;
}

export const EMPTY_LEDGER: RollbackLedger = { points: [], workers: [], done: [] };

export function nextLedger(before: RollbackLedger, world: RollbackWorld): RollbackLedger {
  const steps = [withResumption, withConvictions, withPoint, withWorkers];
  return steps.reduce((ledger, step) => step(ledger, world), before);
}

/** The updates in a version of this age that no rollback has discarded. */
export function progressAt({ done }: RollbackLedger, age: number): number {
  const last = done.at(-1);
  return last === undefined ? age : last.to.progress + Math.max(0, age - last.from);
}

function withResumption(ledger: RollbackLedger, { resumedAt }: RollbackWorld): RollbackLedger {
  const last = ledger.done.at(-1);
  if (last === undefined || last.resumedAt !== undefined || resumedAt === undefined) return ledger;
  return { ...ledger, done: ledger.done.with(-1, { ...last, resumedAt }) };
}

/** One rollback serves all who are convicted at the same time. */
function withConvictions(ledger: RollbackLedger, world: RollbackWorld): RollbackLedger {
  const nameOf = ({ key }: LiableWorker): string | undefined => world.convicted.find((one) => one.key === key)?.name;
  const cleared = settle(ledger, ({ key }) => world.unmerged.includes(key));
  const [first] = cleared.workers
    .filter((one) => one.isSettled !== true && nameOf(one) !== undefined)
    .toSorted((a, b) => a.since - b.since);
  if (first === undefined) return cleared;
  const settled = settle(cleared, (one) => nameOf(one) !== undefined);
  const to = ledger.points.findLast(({ age }) => age <= first.since) ?? ledger.points[0];
  const last = ledger.done.at(-1);
  // No result is merged during a pause, so the last rollback has discarded all of this worker's.
  const isUndone = ledger.pausedUntil !== undefined && last !== undefined && last.to.age <= first.since;
  if (to === undefined || isUndone) return settled;
  const rollback: Rollback = {
    number: (last?.number ?? 0) + 1,
    at: world.now,
    worker: nameOf(first) ?? first.key,
    from: Math.max(world.newestAge, to.age, last?.from ?? 0),
    to,
    ...(to.age > first.since && { isPartial: true }),
  };
  // During a pause, going back to the same point again would discard only the work of validators.
  if (ledger.pausedUntil !== undefined && last?.to.age === to.age)
    return { ...settled, done: settled.done.with(-1, { ...last, isPartial: true }) };
  return goBack(
    settle(settled, ({ leftAt, since }) => leftAt !== undefined && since >= to.age),
    rollback,
  );
}

const settle = (ledger: RollbackLedger, isSettled: (worker: LiableWorker) => boolean): RollbackLedger => ({
  ...ledger,
  workers: ledger.workers.map((one) => (isSettled(one) ? { ...one, isSettled: true } : one)),
});

/**
 * If more is discarded than was kept since the last rollback, validators make up the difference alone. For example, workers went on from
 * update 1000, and training now goes back from 1900 to 1200. Then 700 updates are lost, 200 were kept, and the pause has 500.
 */
function goBack(ledger: RollbackLedger, rollback: Rollback): RollbackLedger {
  const { from, to } = rollback;
  const { workedFrom, pausedUntil = from } = ledger;
  const lost = progressAt(ledger, from) - to.progress;
  const kept = workedFrom === undefined ? Number.POSITIVE_INFINITY : to.progress - workedFrom;
  // Also if nothing was certified in between. Otherwise rollbacks could follow each other faster than versions.
  const pause = Math.max(lost, 1) - kept + Math.max(0, pausedUntil - from);
  return {
    points: ledger.points.filter(({ age }) => age <= to.age),
    workers: ledger.workers.map((one) => ({ ...one, since: Math.min(one.since, to.age) })),
    done: [...ledger.done, rollback].slice(-MAX_ROLLBACKS),
    workedFrom: to.progress,
    ...(pause > 0 && { pausedUntil: from + pause }),
  };
}

/** A point is added for each new worker, at the end of a pause, and several times in each window. */
function withPoint(ledger: RollbackLedger, world: RollbackWorld): RollbackLedger {
  const { now, windowSeconds, admitted } = world;
  const { points, workers, pausedUntil } = ledger;
  const point = pointOf(ledger, world);
  if (point === undefined) return ledger;
  if (pausedUntil !== undefined) return world.newestAge < pausedUntil ? ledger : afterPause(ledger, point);
  if (workers.length === 0) return { ...ledger, points: admitted.length === 0 ? [] : [point] };
  const last = points.at(-1);
  const isAnyNew = admitted.some((key) => !workers.some((one) => one.key === key));
  const isDue = isAnyNew || now - (last?.at ?? 0) >= windowSeconds / (MAX_RESTORE_POINTS - 1);
  return isDue && point.age > (last?.age ?? -1) ? { ...ledger, points: thinned([...points, point], world) } : ledger;
}

/** Undefined from a rollback until a version is known to come after it. */
function pointOf(ledger: RollbackLedger, { versions, newestAge, now }: RollbackWorld): RestorePoint | undefined {
  const last = ledger.done.at(-1);
  if (last === undefined && newestAge === 0) return { age: 0, progress: 0, at: now };
  const firstAge = last === undefined ? 0 : (last.resumedAt ?? Number.POSITIVE_INFINITY);
  const version = versions.find(({ age }) => age >= firstAge);
  return version && { ...version, progress: progressAt(ledger, version.age), at: now };
}

/** No rollback goes behind what validators have trained in a pause. */
function afterPause({ workers, done }: RollbackLedger, point: RestorePoint): RollbackLedger {
  const restoredAge = done.at(-1)?.to.age ?? 0;
  return {
    points: [point],
    workers: workers.map((one) => (one.since >= restoredAge ? { ...one, since: point.age } : one)),
    done,
    workedFrom: point.progress,
  };
}

/**
 * Drops one point if there are too many, so that the others still cover the window as evenly as they can.
 *
 * Take a window of 60 minutes. Of points that are 80, 60, 40, 20 and 0 minutes old, the oldest goes, since the next one covers the window.
 * Of 50, 30, 10, 5 and 0, the oldest is still needed. Dropping 30, 10 or 5 would leave a gap of 40, 25 or 10 minutes, so 5 goes.
 */
function thinned(points: readonly RestorePoint[], { now, windowSeconds }: RollbackWorld): readonly RestorePoint[] {
  if (points.length <= MAX_RESTORE_POINTS) return points;
  const timeOf = (at: number): number => points[at]?.at ?? now;
  if (now - timeOf(1) >= windowSeconds) return points.slice(1);
  const gaps = points.slice(2).map(({ at }, before) => at - timeOf(before));
  return points.toSpliced(1 + gaps.indexOf(Math.min(...gaps)), 1);
}

/** A worker that has left stays liable for a window, since evidence against it may still come. */
function withWorkers(ledger: RollbackLedger, world: RollbackWorld): RollbackLedger {
  const { now, windowSeconds, admitted, admittedBefore, maxLeft } = world;
  const known = new Map(ledger.workers.map((one) => [one.key, one]));
  const present = admitted.map((key): LiableWorker => {
    const since = admittedBefore.includes(key) ? 0 : (ledger.points.at(-1)?.age ?? 0);
    const { leftAt: _leftAt, ...worker } = known.get(key) ?? { key, since };
    return worker;
  });
  const left = ledger.workers
    .filter(({ key, isSettled }) => isSettled !== true && !admitted.includes(key))
    .map((one) => ({ ...one, leftAt: one.leftAt ?? now }))
    .filter(({ leftAt }) => now - leftAt < windowSeconds)
    .toSorted((a, b) => b.leftAt - a.leftAt)
    .slice(0, maxLeft);
  return { ...ledger, workers: [...present, ...left] };
}
