import { type Learning, MAX_FANOUT } from '../../../../api/index.ts';
import { seeded, seedOf } from '../../../../lib/base/index.ts';

export interface PartnerOptions extends Pick<Learning, 'peers' | 'fanout'> {
  readonly uid: string;
  readonly self: string;
  /** All trainers, this one included, in an order that all share. */
  readonly members: readonly string[];
  /** Whether this is the last round. It goes to as many validators as possible, since no later one spreads it. */
  readonly isLast: boolean;
}

/**
 * Whom a validator sends its weights of a round, and whose it gets. All send to those at the same distances in the list of members, so
 * each knows whom to wait for. Pure.
 */
export function partnersOf(
  round: number,
  options: PartnerOptions,
): { readonly receivers: readonly string[]; readonly senders: readonly string[] } {
  const { members, self } = options;
  const at = members.indexOf(self);
  const distances = at === -1 ? [] : distancesOf(round, options);
  const memberAt = (distance: number) => members[(at + distance + members.length) % members.length] ?? [];
  return { receivers: distances.flatMap(memberAt), senders: distances.flatMap((distance) => memberAt(-distance)) };
}

function distancesOf(round: number, { uid, members, peers, fanout, isLast }: PartnerOptions): readonly number[] {
  const all = Array.from({ length: members.length - 1 }, (_, at) => at + 1);
  if (peers === 'exponential' && !isLast) {
    const powers = all.filter((distance) => Number.isInteger(Math.log2(distance)));
    return powers.filter((_, at) => (at + round * fanout) % powers.length < fanout);
  }
  const random = seeded(seedOf(`${uid}/${round}`));
  return all
    .map((distance) => ({ distance, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, isLast ? MAX_FANOUT : fanout)
    .map(({ distance }) => distance);
}
