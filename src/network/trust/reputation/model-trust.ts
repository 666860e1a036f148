import { NEUTRAL } from './reputation.ts';
import { type ReputationBook, WELL_KNOWN } from './reputation-book.ts';

/**
 * How far to move towards a peer's model, 0..1. A peer with a learning reputation below neutral counts less, in proportion. So does a newcomer among
 * well-known neighbours, until some of its models were judged: otherwise a new identity would be better than a bad record. In a new fleet nobody is
 * well known, so all count fully. A peer with evidence against it does not count.
 * @param neighbours validators that this one exchanges models with, the peer included
 */
export function trustInModels(
  book: Pick<ReputationBook, 'of' | 'judged' | 'isConvicted'>,
  peer: string,
  neighbours: readonly string[],
): number {
  if (book.isConvicted(peer)) return 0;
  const counts = neighbours.map((id) => book.judged(id)).sort((a, b) => a - b);
  const usual = counts[Math.floor(counts.length / 2)] ?? 0;
  const judged = book.judged(peer);
  const enough = Math.max(0, usual - WELL_KNOWN / 2);
  return Math.min(1, book.of(peer).learning / NEUTRAL) * Math.min(1, (1 + judged) / (1 + enough));
}
