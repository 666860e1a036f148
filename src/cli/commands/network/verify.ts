import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { failed, usageError } from '../../../client/errors.ts';
import { METADATA_FILE } from '../../../client/pull/model-files.ts';
import { readSetAnswer, setAnswerFields } from '../../../client/pull/set-answer.ts';
import {
  agreementDigest,
  type JointCertificateCheck,
  mergeAgreements,
  quorumOf,
  resolveAgreements,
  seatsOf,
  verifyJointCertificate,
  votingSetOfAgreement,
} from '../../../network/joint/index.ts';
import { votesOf } from '../../../network/trust/index.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { readAgreements, readText } from '../../network/files.ts';
import { shortDigest } from '../../network/review.ts';
import { printJson } from '../../render/json.ts';

const shownSchema = z.object({ certificate: setAnswerFields.certificate });
const answerSchema = z.object(setAnswerFields).transform(readSetAnswer);

const REASONS: Readonly<Record<Extract<JointCertificateCheck, { ok: false }>['why'], string>> = {
  'no-agreement': 'the file has no agreement with all signatures',
  'other-network': 'it is for another network',
  'other-model': 'it is for a model that is in none of the agreements',
  'other-set': 'its voters are not the seats of one of the agreements',
  'wrong-bitmap': 'it is malformed',
  'bad-signature': 'a signature is wrong',
  'below-quorum': 'too few seats have signed it',
  'below-majority': 'its signers do not have more than half of weight times factor',
};

/** Verifies the certificate of a pulled version with a file of agreements, without a cluster. */
export async function networkVerify(agreements: string, pulled: string, flags: OutputFlags, io: Io): Promise<void> {
  const list = await mergeAgreements(await readAgreements([agreements], io));
  const shown = await readCertificate(pulled, io);
  const invalid = (why: keyof typeof REASONS) =>
    failed(
      `The certificate is not valid: ${REASONS[why]}.`,
      'If your file is old, get a new one: murmur network status --out FILE',
    );
  if (resolveAgreements(list).current === undefined) throw invalid('no-agreement');
  const set = list.map(({ agreement }) => votingSetOfAgreement(agreement)).find(({ digest }) => digest === shown.set);
  const certificate = set && answerSchema.safeParse({ certificate: shown, votingSet: set }).data?.certificate;
  if (certificate === undefined) throw invalid(set === undefined ? 'other-set' : 'wrong-bitmap');
  // A voter that is no seat would be dropped without notice.
  if (certificate.signatures.length !== shown.signatures.length) throw invalid('other-set');
  const check = await verifyJointCertificate(list, certificate);
  if (!check.ok) throw invalid(check.why);
  const { agreement, model } = check;
  const voters = new Set(votesOf(certificate, check.set).map(({ vote }) => vote.voter));
  const signedBy = seatsOf(agreement).flatMap(({ stakeKey, name }) => (voters.has(stakeKey) ? name : []));
  const { network: id, version, age } = certificate;
  const [digest, quorum] = [agreementDigest(agreement), quorumOf(agreement)];
  if (flags.output === 'json') {
    const under = { id, number: agreement.number, digest, quorum };
    return printJson(io.out, 'CertificateVerdict', {
      valid: true,
      agreement: under,
      model: model.name,
      version,
      age,
      signedBy,
    });
  }
  io.out.write(
    `Version ${version} of model ${model.name} is certified at height ${age}.\n` +
      `Signed by ${signedBy.join(', ')}, under agreement ${agreement.number} (${shortDigest(digest)}) of the network ${id}.\n`,
  );
}

/** The certificate as JSON, after its form was checked. */
async function readCertificate(pulled: string, io: Io): Promise<z.input<typeof setAnswerFields.certificate>> {
  const isFolder = (await stat(resolve(io.folder, pulled)).catch(() => undefined))?.isDirectory();
  const file = isFolder ? join(pulled, METADATA_FILE) : pulled;
  const text = await readText(file, io);
  try {
    const json = JSON.parse(text);
    shownSchema.parse(json);
    return json.certificate;
  } catch {
    throw usageError(`${file} has no certificate of a joint network.`, 'Pass a folder that `murmur pull` has written.');
  }
}
