import { isMajority, ratedWeightOf } from '../../network/trust/index.ts';

/** A validator with a vote in the network, of this fleet or of another one. */
export interface Voter {
  readonly name: string;
  /** Name of its fleet, if it has one. */
  readonly fleet: string | undefined;
  /** Its stake, capped as in a voting set; 0 if its votes do not count, because there is proof against it. */
  readonly weight: number;
  /** How much its weight counts in the majority, in percent. Default: 100. */
  readonly factor?: number;
  /** Its pod is ready, and is not about to be replaced. */
  readonly online: boolean;
  /** Its pod is ready, but it has stopped reporting a short time ago: it may be cut off from the others, or the operator is. */
  readonly silent?: boolean;
  /** It is offline because its pod is unschedulable. */
  readonly unschedulable: boolean;
  /** Its pod runs on a cordoned node. */
  readonly onCordonedNode: boolean;
}

/** All voters of a network. */
export interface Electorate {
  readonly voters: readonly Voter[];
  /** How many validators each fleet of the network lets be unavailable at once. */
  readonly limits: ReadonlyMap<string, number>;
}

const weightOf = (voters: readonly Voter[]): number => voters.reduce((sum, { weight }) => sum + weight, 0);

const ratedOf = (voters: readonly Voter[]): number => Number(ratedWeightOf(voters));

/**
 * Whether the others still have two thirds of the voting weight, and the majority by their factors, when this validator stops. If they
 * never could, as in a network of two, it may stop while all others are online.
 */
export function keepsQuorumWithout(voters: readonly Voter[], name: string): boolean {
  const one = voters.find((voter) => voter.name === name);
  if (one === undefined) return true;
  const total = weightOf(voters);
  const rest = voters.filter((voter) => voter.online && voter.silent !== true && voter !== one);
  return (weightOf(rest) * 3 >= total * 2 && isMajority(rest, voters)) || weightOf(rest) === total - one.weight;
}

/**
 * How many validators of a fleet may be down at once, so that evictions in all fleets of the network together leave two thirds
 * of the voting weight online, and the majority by their factors.
 * Each fleet has its own PodDisruptionBudget, so the allowed disruptions are divided between them: first to
 * fleets on nodes that are being drained, then by name. If none is down, at least one validator of the network may be evicted.
 */
export function disruptionsAllowed({ voters, limits }: Electorate, fleet: string): number {
  const counted = voters.filter(({ unschedulable }) => !unschedulable);
  if (!counted.some((voter) => voter.fleet === fleet)) return Number.POSITIVE_INFINITY;
  const down = counted.filter(({ online }) => !online);
  let left = Math.floor(weightOf(counted) / 3) - weightOf(down);
  let ratedLeft = Math.ceil(ratedOf(counted) / 2) - 1 - ratedOf(down);
  let isFirst = down.length === 0;
  const isDraining = (name: string): boolean => counted.some((voter) => voter.fleet === name && voter.onCordonedNode);
  const order = [...limits.keys()]
    .map((name) => ({ name, onCordonedNode: isDraining(name) }))
    .sort((a, b) => Number(b.onCordonedNode) - Number(a.onCordonedNode) || (a.name < b.name ? -1 : 1));
  for (const { name } of order) {
    const own = counted.filter((voter) => voter.fleet === name);
    if (own.length === 0) continue;
    const offline = own.filter(({ online }) => !online).length;
    const heaviest = Math.max(1, ...own.map(({ weight }) => weight));
    const heaviestRated = Math.max(1, ...own.map((voter) => ratedOf([voter])));
    const spare = Math.floor(Math.min(left / heaviest, ratedLeft / heaviestRated));
    const fitting = Math.min((limits.get(name) ?? 1) - offline, spare);
    const more = Math.max(isFirst ? 1 : 0, fitting);
    if (name === fleet) return offline + more;
    if (more > 0) isFirst = false;
    left -= more * heaviest;
    ratedLeft -= more * heaviestRated;
  }
  return Number.POSITIVE_INFINITY;
}
