import type { WorkersStatus } from '../../../api/index.ts';
import { defined } from '../../../lib/base/index.ts';
import { timeText } from '../../reconcile/time-text.ts';
import type { WorkersWorld } from '../world.ts';

/** What `status.workers` shows of the ledger in the charter. Pure. */
export function rollbackStatus({ chartered, model }: WorkersWorld): Pick<WorkersStatus, 'rollbacks' | 'pausedUntil'> {
  if (chartered === undefined) {
    const { rollbacks, pausedUntil } = model.status?.workers ?? {};
    return defined({ rollbacks, pausedUntil });
  }
  const { done = [], pausedUntil } = chartered.rollback ?? {};
  const rollbacks = done.map(({ number, at, worker, from, to, isPartial }) => ({
    number,
    at: timeText(1000 * at),
    worker,
    from,
    to: to.age,
    ...(isPartial && { partial: true }),
  }));
  return defined({ rollbacks: rollbacks.length === 0 ? undefined : rollbacks, pausedUntil });
}
