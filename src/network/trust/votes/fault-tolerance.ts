import { type RatedVoter, ratedWeightOf } from './majority.ts';
import { isQuorum, type QuorumRules, quorumWeight, type VotingMember, weightOf } from './quorum.ts';

type Weighted = Pick<VotingMember, 'weight'>;

/** With fewer voters, one of them always has a third of the weight or more. */
const MIN_CAPPED_VOTERS = 4;

/**
 * Lowers the greatest weights until each is below a third of their sum, if at least four have weight. Two quorums of two thirds can
 * share exactly a third, so a validator with that much could get two versions certified for one height.
 * @param voters with integer weights
 */
export function cappedWeights<V extends Weighted>(voters: readonly V[]): readonly V[] {
  const [first, second, ...others] = heaviestFirst(voters);
  if (first === undefined || second === undefined || others.length + 2 < MIN_CAPPED_VOTERS) return voters;
  const rest = weightOf(others);
  // Below a third means less than half of all others. If the second is above that too, both get less than the rest.
  const alone = (BigInt(second.weight) + rest - 1n) / 2n;
  const cap = second.weight <= alone ? alone : rest - 1n;
  return voters.map((voter) => (voter.weight > cap ? { ...voter, weight: Number(cap) } : voter));
}

/** How many faulty validators a network tolerates, whichever they are. */
export interface FaultTolerance {
  /** Validators that may vote twice without two versions being certified for one height. */
  readonly byzantine: number;
  /** Validators that may be down while versions are still certified. */
  readonly offline: number;
}

/**
 * The fault tolerance of voters with the weights that count in certificates. `byzantine` is a lower bound: it assumes that the
 * weight of the honest ones can be split at will.
 */
export function faultTolerance(members: readonly RatedVoter[], rules: QuorumRules): FaultTolerance {
  const voters = heaviestFirst(members);
  const total = weightOf(voters);
  if (!isQuorum({ weight: total, voters: voters.length }, total, rules)) return { byzantine: 0, offline: 0 };
  // Any two quorums have at least this much in common. There is one certificate only while an honest validator is among that.
  const sharedWeight = 2n * quorumWeight(total, rules.quorum) - total;
  const sharedVoters = 2 * rules.minimumVoters - voters.length;
  let [faultyWeight, byzantine, offline] = [0n, 0, 0];
  for (const [index, { weight }] of voters.entries()) {
    const faulty = index + 1;
    faultyWeight += BigInt(weight);
    if (faultyWeight < sharedWeight || faulty < sharedVoters) byzantine = faulty;
    if (isQuorum({ weight: total - faultyWeight, voters: voters.length - faulty }, total, rules)) offline = faulty;
  }
  return { byzantine, offline: Math.min(offline, offlineForMajority(voters)) };
}

/** How many voters may be down, whichever they are, while the others have more than half of weight times factor. */
function offlineForMajority(voters: readonly RatedVoter[]): number {
  const total = ratedWeightOf(voters);
  let down = 0n;
  return voters
    .map((voter) => ratedWeightOf([voter]))
    .sort((a, b) => Number(b - a))
    .findIndex((weight) => {
      down += weight;
      return 2n * down >= total;
    });
}

const heaviestFirst = <V extends Weighted>(voters: readonly V[]): readonly V[] =>
  voters.filter(({ weight }) => weight > 0).sort((a, b) => b.weight - a.weight);
