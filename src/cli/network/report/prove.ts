/** Checks the signed parts of a report, and works out what follows from them. It needs no cluster. */
import { TrainingSpec } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { specSha256Of } from '../../../ml/learning/index.ts';
import { bestVersionOf, decodeManifest, type Manifest, manifestCid, updatesOf } from '../../../network/chunks/index.ts';
import {
  type AgreedModel,
  type Agreement,
  agreementDigest,
  canonicalJson,
  decodeAgreements,
  fromAgreed,
  mergeAgreements,
  quorumOf,
  resolveAgreements,
  type SignedAgreement,
  shown,
  switchesSum,
} from '../../../network/joint/index.ts';
import { type DecidedRounds, decidedRoundsOf } from '../../../validator/index.ts';
import { checkShownCertificate } from '../shown-certificate.ts';
import type { Report, SignedVersions } from './format.ts';
import { type Terms, termsOf } from './terms.ts';

/** Thrown if a report is well-formed, but says something that its signatures do not bear out. The message completes "It is not valid:". */
export class InvalidReportError extends Error {}

export interface ProvenVersion {
  readonly cid: string;
  readonly number: number;
  readonly updates: number;
  readonly bytes: number;
  /** The agreement whose seats have signed, and their names. Absent if only the manifest of the last version vouches for it. */
  readonly certificate?: { readonly agreement: number; readonly signedBy: readonly string[] };
}

export interface ProvenModel {
  readonly name: string;
  readonly uid: string;
  readonly result?: ProvenVersion;
  /** Whether the signers have named the result as the best version. Otherwise the site has chosen it among the certified ones. */
  readonly isNamedBest?: boolean;
  readonly last?: ProvenVersion;
  /** Present if no version has the settings of the last agreement yet: the number of the newest agreement whose settings the last one has. */
  readonly trainedUnder?: number;
  /** Up to the last version. */
  readonly rounds?: DecidedRounds;
}

export interface Proven {
  readonly agreement: {
    readonly id: string;
    readonly number: number;
    readonly digest: string;
    readonly quorum: string;
  };
  readonly owners: readonly { readonly name: string; readonly authority: string }[];
  readonly models: readonly ProvenModel[];
}

export interface Proof {
  readonly proven: Proven;
  /** From the first agreement to `agreement`, with sorted keys. */
  readonly chain: readonly SignedAgreement[];
  readonly agreement: Agreement;
}

/** @throws InvalidReportError, MalformedError */
export async function prove({ agreements, versions }: Report['signed']): Promise<Proof> {
  const given = decodeAgreements(canonicalJson({ agreements }));
  const { id, current, digest, chain } = resolveAgreements(await mergeAgreements(given));
  // A merge drops wrong signatures, and agreements that lack some.
  if (id === undefined || current === undefined || digest === undefined || !deepEqual(chain, given))
    throw new InvalidReportError('an agreement was changed, or one of its signatures is wrong or missing');
  for (const [at, { agreement }] of given.entries()) {
    const switched = agreement.models.find((model) => switchesSum(model, given[at - 1]?.agreement));
    if (switched !== undefined)
      throw new InvalidReportError(
        `agreement ${agreement.number} switches the secure sum of model ${switched.name} on or off, which no operator signs`,
      );
  }
  checkNames(
    versions.map(({ model }) => model),
    current.models.map(({ name }) => name),
  );
  const models = current.models.map(async (model): Promise<ProvenModel> => {
    const signed = versions.find((one) => one.model === model.name);
    return { name: model.name, uid: model.uid, ...(signed && (await proveVersions(signed, model, chain))) };
  });
  const proven = {
    agreement: { id, number: current.number, digest, quorum: quorumOf(current) },
    owners: current.owners.map(({ owner, authority }) => ({ name: owner, authority })),
    models: await Promise.all(models),
  };
  return { proven, chain: given, agreement: current };
}

/** @throws InvalidReportError for a name that is unknown or comes twice, since the page would not show its entry */
export function checkNames(names: readonly string[], known: readonly string[]): void {
  const stray = names.find((name, at) => !known.includes(name) || names.indexOf(name) !== at);
  if (stray !== undefined)
    throw new InvalidReportError(
      `it has an entry for "${shown(stray, 130)}" twice, or one that the agreement does not allow`,
    );
}

/** @throws InvalidReportError */
export async function proveVersions(
  signed: SignedVersions,
  model: AgreedModel,
  chain: readonly SignedAgreement[],
): Promise<Omit<ProvenModel, 'name' | 'uid'>> {
  const newest = await proveVersion(signed.last, model, chain);
  const earlier = earlierTermsOf(newest.manifest, model, chain);
  const upTo = chain.filter(({ agreement }) => agreement.number <= (earlier?.agreement.number ?? agreement.number));
  const last = earlier === undefined ? newest : await proveVersion(signed.last, model, upTo);
  const result = signed.result === undefined ? last : await proveVersion(signed.result, model, upTo);
  const named = bestVersionOf(manifestCid(last.block), last.manifest)?.cid.toString();
  if (named === undefined ? result.version.certificate === undefined : named !== result.version.cid)
    throw new InvalidReportError(`the result of model ${model.name} is not the version that its signers have named`);
  const rounds = decidedRoundsOf(last.manifest, fromAgreed((earlier?.model ?? model).spec));
  return {
    ...{ result: result.version, isNamedBest: named !== undefined, last: last.version },
    ...(earlier && { trainedUnder: earlier.agreement.number }),
    ...(rounds && { rounds }),
  };
}

/**
 * The newest terms whose settings a version has, unless those are the present ones. The same seats may have signed later settings.
 * @throws InvalidReportError
 */
function earlierTermsOf(manifest: Manifest, model: AgreedModel, chain: readonly SignedAgreement[]): Terms | undefined {
  const [terms, present] = [termsOf(model, chain), settingsDigestOf(model)];
  if (manifest.v === 1 || present === undefined || present === manifest.sha256.spec) return undefined;
  if (terms.every((one) => settingsDigestOf(one.model) === present)) return undefined;
  const found = terms.findLast((one) => settingsDigestOf(one.model) === manifest.sha256.spec);
  if (found === undefined)
    throw new InvalidReportError(`the last version of model ${model.name} has the settings of none of the agreements`);
  return found;
}

/** Undefined if only a later release can read them. */
export function settingsDigestOf({ spec }: AgreedModel): string | undefined {
  const parsed = TrainingSpec.safeParse(fromAgreed(spec)).data;
  return parsed && specSha256Of(parsed);
}

async function proveVersion(
  signed: NonNullable<SignedVersions['result']>,
  model: AgreedModel,
  chain: readonly SignedAgreement[],
): Promise<{ readonly version: ProvenVersion; readonly manifest: Manifest; readonly block: Uint8Array }> {
  const invalid = (what: string) => new InvalidReportError(`a version of model ${model.name} has ${what}`);
  const block = new Uint8Array(Buffer.from(signed.manifest, 'base64'));
  const manifest = Buffer.from(block).toString('base64') === signed.manifest ? manifestIn(block) : undefined;
  if (manifest === undefined) throw invalid('a manifest that cannot be read');
  if (manifest.model !== model.uid || manifest.network !== (chain[0] && agreementDigest(chain[0].agreement)))
    throw invalid('the manifest of another model');
  const cid = manifestCid(block).toString();
  const version = { cid, number: manifest.age, updates: updatesOf(manifest), bytes: manifest.bytes };
  if (signed.certificate === undefined) return { version, manifest, block };
  const check = await checkShownCertificate(chain, signed.certificate);
  if ('refusal' in check) throw invalid(`a certificate that is not valid: ${check.refusal}`);
  const { certificate, agreement, signedBy } = check;
  if (certificate.version !== cid || certificate.age !== manifest.age || certificate.model !== model.uid)
    throw invalid('another manifest than the one that was signed');
  return { version: { ...version, certificate: { agreement: agreement.number, signedBy } }, manifest, block };
}

function manifestIn(block: Uint8Array): Manifest | undefined {
  try {
    return decodeManifest(block);
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}
