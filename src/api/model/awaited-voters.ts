/** Voters that skip heights because of doppelganger protection, while a certificate needs them. See ADR 15. */
import { z } from 'zod';

/** How many of them a report or a status lists at most. */
export const MAX_AWAITED_VOTERS = 4;

export const AwaitedVoter = z.object({
  name: z.string().max(253).describe('The validator. In a joint network, it is the name of its owner.'),
  votesFrom: z.int().min(0).describe('The number of the first version that it votes on again.'),
});
export type AwaitedVoter = z.output<typeof AwaitedVoter>;

/** Undefined if no voter is awaited. */
export function awaitedVotersText(voters: readonly AwaitedVoter[] = []): string | undefined {
  if (voters.length === 0) return undefined;
  const names = voters.map(({ name, votesFrom }) => `${name} votes again from version ${votesFrom} on`).join(', and ');
  return `The next certificate waits: ${names}. After a crash or a long stop, a validator skips some versions, so that its key never votes twice. This passes by itself.`;
}
