/** Which test rows depend on each other, so that a bootstrap must draw them together. Pure. */
import type { Resampled } from '../../../../../api/index.ts';
import type { Dataset, Rows } from '../../../../data/index.ts';
import type { Groups } from '../../../task/scored-rows.ts';

/** Errors of neighbouring rows are alike. Only long periods are nearly independent, and fewer would give very wide intervals. */
const PERIODS = 10;

export interface Resampling {
  readonly unit: Resampled['unit'];
  /** For each test row. Absent if all are independent. */
  readonly groups?: Groups | undefined;
}

export function resamplingOf({ splitBy, pieceOf }: Pick<Dataset, 'splitBy' | 'pieceOf'>, test: Rows): Resampling {
  const ofTestRows = (values: ArrayLike<number>): number[] => Array.from(test, (row) => values[row] as number);
  if (splitBy?.kind === 'group') return { unit: 'group', groups: ofTestRows(splitBy.values) };
  if (splitBy?.kind === 'time') return { unit: 'period', groups: periodsOf(ofTestRows(splitBy.values)) };
  // The pieces of a long text are one row of the file.
  return { unit: 'row', groups: pieceOf && ofTestRows(pieceOf) };
}

/** Periods with about equally many rows. Rows of one time stay together, so there can be fewer than PERIODS. */
function periodsOf(times: readonly number[]): Groups {
  const periodOf = new Map<number, number>();
  for (const [rank, time] of Float64Array.from(times).sort().entries())
    if (!periodOf.has(time)) periodOf.set(time, Math.floor((rank * PERIODS) / times.length));
  return times.map((time) => periodOf.get(time) as number);
}
