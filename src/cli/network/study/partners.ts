/** Checks the names of the owners of an invitation. Pure. */

import { MIN_SUMMED_OWNERS, secureSumProblem, skippingProblem } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import { ownerNameSchema } from '../../../network/joint/index.ts';
import { MAX_OWNERS } from '../../../network/membership/index.ts';
import type { Invitation } from './formats.ts';

/** @throws CommandError */
export function checkPartners({
  owner,
  partners,
}: {
  readonly owner: string;
  readonly partners?: readonly string[];
}): string[] | undefined {
  if (partners === undefined) return undefined;
  const wrong = partners.find((name) => !ownerNameSchema.safeParse(name).success);
  if (wrong !== undefined)
    throw usageError(
      `${wrong} cannot be the name of an owner.`,
      'Use lower-case letters, digits and "-", and begin with a letter.',
    );
  const repeated = [owner, ...partners].find((name, at, all) => all.indexOf(name) !== at);
  if (repeated !== undefined)
    throw usageError(`${repeated} is named twice.`, 'In --partners, name each of the other owners once.');
  if (partners.length > 0 && partners.length < MAX_OWNERS) return [...partners];
  throw usageError(`An agreement has 2 to ${MAX_OWNERS} owners.`, `Name 1 to ${MAX_OWNERS - 1} partners.`);
}

/** @throws CommandError unless the invitation is for this owner */
export function checkInvited({ card, partners }: Invitation, owner: string): void {
  if (card.owner === owner) throw usageError(`The invitation is from ${owner}.`, 'Set --owner to your own name.');
  if (partners === undefined || partners.includes(owner)) return;
  throw usageError(
    `The invitation is for ${partners.join(', ')}, and not for ${owner}.`,
    `Set --owner to one of these, or ask ${card.owner} to invite you.`,
  );
}

/** For a Model with a secure sum. @throws CommandError */
export function checkEnoughPartners(partners: readonly string[] | undefined, skipsAbsent = false): void {
  const problem = (skipsAbsent ? skippingProblem : secureSumProblem)(1 + (partners?.length ?? 1));
  const least = skipsAbsent ? MIN_SUMMED_OWNERS : MIN_SUMMED_OWNERS - 1;
  if (problem !== undefined)
    throw usageError(problem, `The inviter names at least ${least} other owners with --partners.`);
}
