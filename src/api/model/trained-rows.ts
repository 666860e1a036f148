import { z } from 'zod';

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
