/** What a charter says about going back behind the results of convicted workers. Pure. See ADR 125. */
import { z } from 'zod';
import { MAX_ROLLBACKS, MAX_WORKERS } from '../../api/index.ts';
import { chainAddressText } from './chain-charter.ts';
import { cidText, count, nameText } from './schemas.ts';

export const MAX_RESTORE_POINTS = 4;

const restorePoint = z.object({
  /** Absent for the first weights of the Model, whose age is 0. */
  version: cidText.exactOptional(),
  age: count,
  /** Its age without the updates that rollbacks have discarded. */
  progress: count,
  /** When it became a restore point, in unix seconds. */
  at: count,
  /** It may not have passed `serving.gate`, so it must not answer. */
  isHeld: z.literal(true).exactOptional(),
});
/** A version that is kept, so that training can go back to it. */
export type RestorePoint = Readonly<z.output<typeof restorePoint>>;

const liableWorker = z.object({
  /** See evidenceKeyOf. */
  key: chainAddressText,
  /** No version up to this age has any of its results. */
  since: count,
  /** When it left the charter, in unix seconds. */
  leftAt: count.exactOptional(),
  /** Its conviction needs no rollback, or has had one. */
  isSettled: z.literal(true).exactOptional(),
});
export type LiableWorker = Readonly<z.output<typeof liableWorker>>;

const rollback = z.object({
  /** Counts from 1. */
  number: count,
  /** Unix seconds. */
  at: count,
  worker: nameText.max(63),
  /** The age of the newest version that the operator knew. Validators may have certified a few more before they heard of it. */
  from: count,
  to: restorePoint,
  /** The worker was admitted before the oldest restore point. */
  isPartial: z.literal(true).exactOptional(),
  /** The versions from this age on were trained after it. Absent until a quorum has one. */
  resumedAt: count.exactOptional(),
});
export type Rollback = Readonly<z.output<typeof rollback>>;

export const rollbackLedger = z.object({
  /** Oldest first. */
  points: z.array(restorePoint).max(MAX_RESTORE_POINTS).readonly(),
  workers: z
    .array(liableWorker)
    .max(2 * MAX_WORKERS)
    .readonly(),
  /** The last rollbacks, oldest first. */
  done: z.array(rollback).max(MAX_ROLLBACKS).readonly(),
  /** Workers get no tasks until a version has this age. */
  pausedUntil: count.exactOptional(),
  /** The progress from which workers have gone on after the last rollback. */
  workedFrom: count.exactOptional(),
});
export type RollbackLedger = Readonly<z.output<typeof rollbackLedger>>;

interface WithLedger {
  readonly rollback?: RollbackLedger | undefined;
}

/** How often a model has gone back. */
export const rollbacksOf = (model: WithLedger | undefined): number => model?.rollback?.done.at(-1)?.number ?? 0;

/** What is known of a version: its manifest, or only its age. */
type Version = { readonly age: number; readonly v?: number; readonly rollbacks?: number | undefined };

/** Whether a version may have results of a convicted worker. Without its manifest, one of the last seconds before a rollback is missed. */
export function isWithdrawn(model: WithLedger | undefined, { age, v, rollbacks = 0 }: Version): boolean {
  const isBefore = ({ from, number }: Rollback): boolean => (v === undefined ? age <= from : rollbacks < number);
  return model?.rollback?.done.some((one) => age > one.to.age && isBefore(one)) === true;
}

/** The point to which training has last gone back, and then the older ones, which stand in if it is lost. */
export function restoredPointsOf(model: WithLedger | undefined): readonly RestorePoint[] {
  const { points = [], done = [] } = model?.rollback ?? {};
  const to = done.at(-1)?.to;
  return to === undefined ? [] : [to, ...points.filter(({ age }) => age < to.age).toReversed()];
}

/** Whether training would go back if the worker with this key were convicted. */
export const isLiable = (model: WithLedger | undefined, key: string): boolean =>
  model?.rollback?.workers.some((one) => one.key === key && one.isSettled !== true) === true;
