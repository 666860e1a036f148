import { CommandError, reasonOf } from '../../client/errors.ts';
import type { ClaimFlags } from '../../client/evidence/claim-files.ts';
import { evidenceIn, type SignedAccusation, shownFile } from '../../client/evidence/read-evidence.ts';
import { accusationLine, errorOf, provenText, undecided, type Verdict } from '../../client/evidence/verdict.ts';
import type { VersionSource } from '../../client/evidence/verify-receipt.ts';
import { evidenceLine, verdictText } from '../evidence/describe-evidence.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';

export interface EvidenceVerifyFlags extends OutputFlags, ClaimFlags, VersionSource {
  readonly file: string;
}

/** Verifies evidence in a file. */
export async function evidenceVerify(flags: EvidenceVerifyFlags, io: Io): Promise<void> {
  const { file, output } = flags;
  const evidence = await evidenceIn(file, io);
  if ('doubleVote' in evidence) {
    const line = evidenceLine(evidence.doubleVote);
    if (output === 'json') printJson(io.out, 'EvidenceVerdict', { valid: true, ...line });
    else io.out.write(`${verdictText(line)}\n`);
    return;
  }
  const line = accusationLine(evidence.accusation, evidence.id);
  const verdict = await computeAgain(evidence, flags, io);
  const { finding, why } = verdict;
  const valid = finding === 'proven';
  if (output === 'json') printJson(io.out, 'EvidenceVerdict', { valid, finding, why, ...line });
  else if (valid) io.out.write(`${provenText(line, why)}\n`);
  if (!valid) throw errorOf(shownFile(file), verdict);
}

/** What computes is loaded only now, since that takes long. A failure to compute says nothing about the evidence. */
async function computeAgain({ accusation }: SignedAccusation, flags: EvidenceVerifyFlags, io: Io): Promise<Verdict> {
  try {
    if (accusation.reason === 'FalseClaim')
      return await (await import('../../client/evidence/verify-claim.ts')).verifyClaim(accusation, flags, io);
    const finding = await (await import('../../client/evidence/verify-receipt.ts')).verifyForgedAnswer(
      accusation,
      flags,
      io,
    );
    const answer = finding === 'proven' ? 'another answer' : 'the answer that was signed';
    return { finding, why: `version ${accusation.receipt.receipt.version} gives ${answer}` };
  } catch (error) {
    io.signal.throwIfAborted();
    return undecided(reasonOf(error), error instanceof CommandError ? error.fix : undefined);
  }
}
