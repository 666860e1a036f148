import type { CharterModel } from '../../network/membership/index.ts';
import type { Worker } from './worker.ts';

/** Invited workers come first, as they have queued. Then come the oldest deposits, and last those that have lost a place by missing tasks. */
export function placesOf(queue: ReadonlySet<Worker>, { spec, workers = [] }: CharterModel): readonly Worker[] {
  const max = spec.learning.workers?.max ?? 0;
  if (queue.size <= max) return [...queue];
  const ranks = new Map(workers.filter(({ deposit }) => deposit).map(({ peerId }, rank) => [peerId, rank]));
  const rankOf = ({ peer }: Worker): number => ranks.get(peer) ?? 0;
  const { invited = [], enlisted = [] } = Object.groupBy(queue, ({ peer }) =>
    ranks.has(peer) ? 'enlisted' : 'invited',
  );
  enlisted.sort((a, b) => a.demotedAt - b.demotedAt || rankOf(a) - rankOf(b));
  return [...invited, ...enlisted].slice(0, max);
}
