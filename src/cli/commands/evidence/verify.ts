import { type CommandError, failed, usageError } from '../../../client/errors.ts';
import type { ClaimFiles } from '../../../client/evidence/claim-files.ts';
import { evidenceIn, shownFile } from '../../../client/evidence/read-evidence.ts';
import { type AccusationLine, accusationLine, type Verdict } from '../../../client/evidence/verdict.ts';
import { computeAgain } from '../../../client/evidence/verify.ts';
import type { VersionSource } from '../../../client/evidence/verify-receipt.ts';
import type { AccusationReason } from '../../../network/audit/index.ts';
import { evidenceLine, verdictText } from '../../evidence/describe-evidence.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

export interface EvidenceVerifyFlags extends OutputFlags, ClaimFiles, VersionSource {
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

const SIGNED: Readonly<Record<AccusationReason, string>> = {
  FalseClaim: 'a false claim',
  ForgedAnswer: 'a forged answer',
  DoubleNote: 'two notes for one turn of a round',
  FalseSum: 'a false sum',
};

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

/** Only the identity key signs, so the stake key is no more than a name here. */
const provenText = ({ reason, peerId, publicKey, network, model }: AccusationLine, why: string): string =>
  [
    `The evidence is valid: this peer has signed ${SIGNED[reason]}. ${sentence(why)}`,
    `peer id    ${peerId}`,
    `stake key  ${publicKey}`,
    `network    ${network}`,
    `model      ${model}`,
    'It counts against the stake key only if a validator has both keys: murmur key list',
  ].join('\n');

/** Exit code 1 if the file proves nothing, and 2 if other input is needed to decide. */
const errorOf = (file: string, { finding, why, fix }: Verdict): CommandError =>
  finding === 'refuted'
    ? failed(`${file} proves nothing: ${why}.`, 'Do not hold it against the validator.')
    : usageError(`${file} cannot be checked here. ${sentence(why)}`, fix);
