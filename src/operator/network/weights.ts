import type { ValidatorNodeStatus } from '../../api/index.ts';
import { areTwoVersions, type VotingMember, weightOf } from '../../network/trust/index.ts';
import type { ValidatorNode } from '../kinds.ts';

/** Voters and the sum of their weights. */
export interface Weighted {
  readonly voters: readonly VotingMember[];
  readonly total: bigint;
}

/** The members that have weight. */
export function weighted(members: readonly VotingMember[]): Weighted {
  const voters = members.filter(({ weight }) => weight > 0);
  return { voters, total: weightOf(voters) };
}

/** Whether a weight is at least two thirds of all. */
export const isTwoThirds = (weight: bigint, { total }: Weighted): boolean => weight * 3n >= total * 2n;

/** Whether there is proof against the stake key that a validator has now. */
export const isConvicted = ({ status }: Pick<ValidatorNode, 'status'>): boolean =>
  isProof(status?.evidence, status?.stake?.publicKey) ||
  (status?.conviction !== undefined && status.conviction.publicKey === status.stake?.publicKey);

/** Whether evidence in a status counts against a stake key. Release 0.2.0 also recorded two spellings of one version, which prove nothing. */
export function isProof(evidence: ValidatorNodeStatus['evidence'], publicKey: string | undefined): boolean {
  if (evidence === undefined || evidence.publicKey !== publicKey) return false;
  const [one = '', other = ''] = evidence.versions;
  return areTwoVersions(one, other);
}

/**
 * The validators whose votes count. Those with proof against their stake key are left out: their reputation is 0, so stake times reputation is 0 too.
 * All others vote with their whole stake, whatever is said about them: a rating is not proof, and liars could take weight from honest validators.
 *
 * All vote if a third of the weight or more is proven guilty, since a few must not decide alone, or if fewer than `minimumVoters` are left.
 */
export function trustedVoters<V extends Pick<VotingMember, 'weight'>>(
  validators: readonly V[],
  isConvicted: (validator: V) => boolean,
  minimumVoters: number,
): readonly V[] {
  const trusted = validators.filter((one) => !isConvicted(one));
  const isMost = weightOf(trusted) * 3n > weightOf(validators) * 2n;
  return isMost && trusted.length >= minimumVoters ? trusted : validators;
}

/** The largest `minimumVoters` of these models. */
export const minimumVotersOf = (
  models: readonly { readonly spec: { readonly versions: { readonly minimumVoters: number } } }[],
): number => Math.max(1, ...models.map(({ spec }) => spec.versions.minimumVoters));
