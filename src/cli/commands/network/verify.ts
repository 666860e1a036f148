import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { failed, usageError } from '../../../client/errors.ts';
import { METADATA_FILE } from '../../../client/pull/model-files.ts';
import { setAnswerFields } from '../../../client/pull/set-answer.ts';
import { agreementDigest, mergeAgreements, quorumOf } from '../../../network/joint/index.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { readAgreements, readText } from '../../network/files.ts';
import { shortDigest } from '../../network/review.ts';
import { checkShownCertificate, type ShownCertificate } from '../../network/shown-certificate.ts';
import { printJson } from '../../render/json.ts';

const shownSchema = z.object({ certificate: setAnswerFields.certificate });

/** Verifies the certificate of a pulled version with a file of agreements, without a cluster. */
export async function networkVerify(agreements: string, pulled: string, flags: OutputFlags, io: Io): Promise<void> {
  const list = await mergeAgreements(await readAgreements([agreements], io));
  const shown = await readCertificate(pulled, io);
  const check = await checkShownCertificate(list, shown);
  if ('refusal' in check) {
    throw failed(
      `The certificate is not valid: ${check.refusal}.`,
      'If your file is old, get a new one: murmur network status --out FILE',
    );
  }
  const { certificate, agreement, model, signedBy } = check;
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
async function readCertificate(pulled: string, io: Io): Promise<ShownCertificate> {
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
