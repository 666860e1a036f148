import { type VotingMember, weightOf } from '../../network/trust/index.ts';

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
