import { isLie } from '../../network/membership/index.ts';
import { CommandError, reasonOf } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { ClaimFiles } from './claim-files.ts';
import type { SignedAccusation } from './read-evidence.ts';
import { undecided, type Verdict } from './verdict.ts';
import type { VersionSource } from './verify-receipt.ts';

/**
 * Decides an accusation by repeating the update or the answer.
 * What computes is loaded only now, since that takes long. A failure to compute says nothing about the evidence.
 */
export async function computeAgain(
  { accusation }: SignedAccusation,
  options: ClaimFiles & VersionSource,
  io: ClientIo,
): Promise<Verdict> {
  if ('seat' in accusation)
    return isLie(accusation)
      ? { finding: 'proven', why: 'what it has signed contradicts itself' }
      : { finding: 'refuted', why: 'an honest validator may sign this' };
  try {
    if (accusation.reason === 'FalseClaim')
      return await (await import('./verify-claim.ts')).verifyClaim(accusation, options, io);
    const finding = await (await import('./verify-receipt.ts')).verifyForgedAnswer(accusation, options, io);
    const answer = finding === 'proven' ? 'another answer' : 'the answer that was signed';
    return { finding, why: `version ${accusation.receipt.receipt.version} gives ${answer}` };
  } catch (error) {
    io.signal.throwIfAborted();
    return undecided(reasonOf(error), error instanceof CommandError ? error.fix : undefined);
  }
}
