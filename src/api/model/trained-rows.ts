import { z } from 'zod';
import type { Learning } from './learning.ts';

const count = z.int().min(0);

/** How far a run with `learning.epochs` had come when its fleet or its batch last changed. Charters have it. */
export const TrainedRows = z.object({
  age: count,
  /** The rows of all steps up to that age, on all validators. */
  rows: count,
  /** The rows of one step since then, on all validators. */
  rowsPerStep: count,
});
export type TrainedRows = z.output<typeof TrainedRows>;

/** Where the epochs of the present data begin. Manifests have it. */
export const EpochsStart = z.object({
  age: count,
  /** The rows that the charter counts up to that age. */
  rows: count,
});
export type EpochsStart = z.output<typeof EpochsStart>;

/**
 * Whether a Model has epochs that count anew with new data. They do not if audits check a falling learning rate: an auditor computes
 * it from the age in a claim, which does not say where the data began.
 */
export const countsEpochsAnew = ({ epochs, audit, optimizer }: Learning): boolean =>
  epochs !== undefined && (audit === undefined || optimizer.schedule === undefined);
