/** Fetches the manifests and certificates of a Model's last version and of its result. */
import { chooseVersion, type VerifiedVersion, type WantedVersion } from '../../../client/pull/choose-version.ts';
import { cidOf, type PullContext } from '../../../client/pull/fetch-version.ts';
import { choose } from '../../../client/pull/pull-version.ts';
import { bestVersionOf } from '../../../network/chunks/index.ts';
import { showCertificate } from '../../../network/trust/index.ts';
import type { SignedVersions } from './format.ts';
import { InvalidReportError } from './prove.ts';

/** They are checked against the charter here, and not yet against the agreements. @throws CommandError, InvalidReportError */
export async function gatherVersions(model: string, context: PullContext): Promise<SignedVersions> {
  const { connection, io, signal } = context;
  const from = await choose({ model, authority: undefined }, connection, signal);
  const find = (wanted: WantedVersion): Promise<VerifiedVersion> =>
    chooseVersion(wanted, { ...connection, ...from, now: Math.floor(io.now() / 1000), signal }, context);
  const newest = await find({ kind: 'latest' });
  const { manifest, certificate } = signedOf(newest);
  if (certificate === undefined) throw new InvalidReportError('no validator has the certificate of the last version');
  // While training goes on, the best version may already be another one than this manifest names.
  const named = bestVersionOf(cidOf(newest.version), newest.manifest)?.cid.toString();
  const best = await find(named === undefined ? { kind: 'best' } : { kind: 'cid', cid: named });
  return { model, last: { manifest, certificate }, ...(best.version !== newest.version && { result: signedOf(best) }) };
}

function signedOf({
  manifestBlock,
  certificate,
  votingSet,
  version,
}: VerifiedVersion): NonNullable<SignedVersions['result']> {
  const manifest = Buffer.from(manifestBlock).toString('base64');
  if (certificate?.v !== 2 || certificate.version !== version || votingSet === undefined) return { manifest };
  const { v, network, model, age, set } = certificate;
  const { signatures } = showCertificate(certificate, votingSet);
  return { manifest, certificate: { v, network, model, age, version, set, signatures: [...signatures] } };
}
