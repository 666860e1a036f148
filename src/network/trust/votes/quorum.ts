/** A share of the voting weight, as a fraction. */
export interface Quorum {
  readonly numerator: number;
  readonly denominator: number;
}

/** Votes that are needed to certify a version. */
export interface QuorumRules {
  /** Share of the weight of all members, for example `2/3`. More than 1/2, at most 1. */
  readonly quorum: string;
  /** Minimum number of voters, whatever their weight. */
  readonly minimumVoters: number;
}

/** A member whose vote counts. */
export interface VotingMember {
  /** Stake public key, compressed, hex. */
  readonly stakeKey: string;
  /** Integer >= 0. */
  readonly weight: number;
}

/** Parses a fraction such as `2/3`. Throws RangeError when it is not valid. */
export function parseQuorum(text: string): Quorum {
  const [, above, below] = /^(\d{1,6})\/(\d{1,6})$/.exec(text) ?? [];
  const numerator = Number(above);
  const denominator = Number(below);
  if (
    above === undefined ||
    below === undefined ||
    denominator === 0 ||
    numerator > denominator ||
    2 * numerator <= denominator
  )
    throw new RangeError(`"${text}" is not a quorum: write a fraction above 1/2 and up to 1/1, for example "2/3"`);
  return { numerator, denominator };
}

/** Whether the voters are enough. Uses integers, so 2/3 of 3 is exactly 2. */
export function reachesQuorum(
  voters: ReadonlySet<string>,
  members: readonly VotingMember[],
  rules: QuorumRules,
): boolean {
  const all = distinct(members);
  const voted = all.filter(({ stakeKey }) => voters.has(stakeKey));
  return isQuorum({ weight: weightOf(voted), voters: voted.length }, weightOf(all), rules);
}

/** Votes for one version: how many, and the sum of their weights. */
export interface VoteSum {
  readonly weight: bigint;
  readonly voters: number;
}

/** Whether votes reach the quorum. @param total weight of all that can vote */
export function isQuorum({ weight, voters }: VoteSum, total: bigint, { quorum, minimumVoters }: QuorumRules): boolean {
  return weight >= quorumWeight(total, quorum) && total > 0n && voters >= Math.max(1, minimumVoters);
}

/** The minimum weight that reaches a quorum. @param total weight of all that can vote */
export function quorumWeight(total: bigint, quorum: string): bigint {
  const { numerator, denominator } = parseQuorum(quorum);
  return (total * BigInt(numerator) + BigInt(denominator - 1)) / BigInt(denominator);
}

/** Sum of the weights. */
export const weightOf = (voters: readonly Pick<VotingMember, 'weight'>[]): bigint =>
  voters.reduce((sum, { weight }) => sum + BigInt(weight), 0n);

/**
 * The highest value that more than a third of the weight reaches, so that at least one honest validator does. Undefined if too few have reported one.
 * @param total weight of all that can vote
 */
export function highestCorroborated(
  reported: readonly { readonly value: number; readonly weight: number }[],
  total: bigint,
): number | undefined {
  let sum = 0n;
  for (const { value, weight } of reported.toSorted((a, b) => b.value - a.value)) {
    sum += BigInt(weight);
    if (sum * 3n > total) return value;
  }
  return undefined;
}

/** Removes repeated keys, so that each counts once. */
function distinct(members: readonly VotingMember[]): readonly VotingMember[] {
  return [...new Map(members.map((member) => [member.stakeKey, member])).values()];
}
