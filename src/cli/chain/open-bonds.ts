/** The bonds that still tie keys to a deployment. Pure. */

import type { Address, ChainView } from '../../market/chain/index.ts';
import { STATEMENT_PERIODS } from '../../market/chain/index.ts';
import { startOfPeriod, timeText } from './amounts.ts';

/** A line for each job that these keys have promised to train or to keep. */
export function openBonds(view: ChainView, keys: readonly Address[]): string[] {
  return view.jobs.flatMap(({ id, end, isOver, bonds, storage }) => {
    const isBonded = !isOver && bonds.some(({ key, state }) => state === 'Held' && keys.includes(key));
    const kept = (storage?.holdings ?? []).filter(
      ({ key, state, until, openChallenges }) =>
        state === 'Open' && keys.includes(key) && (until > view.block.time || openChallenges > 0),
    );
    return [
      isBonded &&
        `Job ${id} is not over. Its bonds are free by ${timeText(startOfPeriod(view, end + STATEMENT_PERIODS))}, or sooner if its buyer cancels it.`,
      kept.length > 0 &&
        `The result of job ${id} must be kept until ${timeText(Math.max(...kept.map(({ until }) => until)))}. Only an operator that uses this deployment answers challenges.`,
    ].filter((line) => line !== false);
  });
}
