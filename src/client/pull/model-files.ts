/** The files that every pulled folder has beside the weights: their meaning, and a record of what was verified. Pure. */

import { isChosenByLoss, MAX_LOSS } from '../../api/index.ts';
import { MANIFEST_FILE, type ModelDescription, validationSha256Of } from '../../ml/learning/index.ts';
import { type Manifest, manifestCid, updatesOf } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { showCertificate } from '../../network/trust/index.ts';
import type { VerifiedVersion } from './choose-version.ts';
import { type Described, isOfCode } from './describe-version.ts';
import type { PulledFile } from './folder.ts';
import type { Authority } from './read-charter.ts';

/** File that describes a pulled folder: version, certificate and what they were checked against. */
export const METADATA_FILE = 'murmuration.json';
export { MANIFEST_FILE };

/** The manifest of the certified version that names the pulled one as the best. */
const linkName = 'certified-manifest.cbor';
/** Describes rows and classes. */
const schemaName = 'schema.json';

/** A verified version and everything it was verified with. */
export interface PulledVersion extends Omit<VerifiedVersion, 'claims' | 'sources'>, Described {
  readonly namespace: string;
  readonly model: CharterModel;
  readonly authority: Authority;
  readonly charterSeq: number;
  /** Release of this program. */
  readonly release: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** Returns the files that do not depend on the format. */
export function modelFiles(pulled: PulledVersion): readonly PulledFile[] {
  const { description, manifestBlock, namedBy } = pulled;
  return [
    ...(isOfCode(description) ? [] : [schemaFile(description)]),
    { name: MANIFEST_FILE, content: manifestBlock },
    ...(namedBy === undefined ? [] : [{ name: linkName, content: namedBy }]),
    { name: METADATA_FILE, content: json(metadataOf(pulled)) },
  ];
}

export const schemaFile = (description: ModelDescription): PulledFile => ({
  name: schemaName,
  content: json(schemaOf(description)),
});

/** What a row consists of, and what the outputs mean. The names are left out if the data have none. */
function schemaOf(description: ModelDescription): object {
  const { task, columns: features, shape, scaling, encoding, schema, targetScaling } = description;
  const { columns = [], label } = schema ?? {};
  return {
    apiVersion: 'murmuration.dev/schema/v1',
    task,
    ...(columns.length === 0 ? {} : { columns }),
    features,
    shape,
    scaling,
    encoding,
    label,
    classes: classNamesOf(description),
    targetScaling,
  };
}

/** The names of the classes in the order of the probabilities; their numbers if the data have no names. None for regression. */
export const classNamesOf = ({ schema, classes }: ModelDescription): readonly string[] =>
  schema?.classes ?? Array.from({ length: classes }, (_, index) => String(index));

/** The CID of the certified version that names this one as the best, if this one was verified through it. */
export const verifiedThrough = ({ namedBy }: Pick<VerifiedVersion, 'namedBy'>): string | undefined =>
  namedBy === undefined ? undefined : manifestCid(namedBy).toString();

/** What the manifest says about the training of the weights. */
const provenanceOf = (manifest: Manifest): object =>
  manifest.v === 1 ? {} : { sha256: manifest.sha256, validationLoss: manifest.validationLoss };

/** A version in {@link METADATA_FILE}. */
export const versionJson = (version: string, manifest: Manifest): object => ({
  cid: version,
  updates: manifest.age,
  trainedUpdates: updatesOf(manifest),
  manifestFormat: manifest.v,
  ...provenanceOf(manifest),
  bytes: manifest.bytes,
  chunkBytes: manifest.chunkBytes,
  chunks: manifest.chunks.map(String),
});

/** In common rounds, code may put the rank by another metric in the place of a loss. Only the spec of its own run tells whether it has. */
function hasLoss(manifest: Manifest, { spec }: CharterModel): boolean {
  if (manifest.v === 1 || manifest.validationLoss === MAX_LOSS) return false;
  const { code, data } = spec;
  if (code === undefined || manifest.commonRound === undefined) return true;
  const isOfSpec = data !== undefined && manifest.sha256.validation === validationSha256Of({ ...spec, data });
  return isOfSpec && isChosenByLoss(code.best);
}

/** Describes the version and how it was verified, in enough detail to verify it again without the cluster. */
function metadataOf(pulled: PulledVersion): object {
  const { namespace, model, version, manifest, certificate, votingSet, signers, input, authority, charterSeq, now } =
    pulled;
  const { description } = pulled;
  const through = verifiedThrough(pulled);
  return {
    apiVersion: 'murmuration.dev/pulled/v1',
    model: {
      namespace,
      network: (certificate ?? manifest).network,
      name: model.name,
      uid: model.uid,
      labels: model.labels ?? {},
    },
    ...(isOfCode(description) ? { code: description.code } : { task: description.task }),
    version: { ...versionJson(version, manifest), ...(!hasLoss(manifest, model) && { validationLoss: undefined }) },
    ...(certificate && { certificate: showCertificate(certificate, votingSet) }),
    ...(through === undefined ? {} : { verifiedThrough: { version: through, manifest: linkName, link: 'best' } }),
    vouchedFor: pulled.isVouchedFor,
    checkedAgainst: {
      authority: authority.peerId,
      authorityFrom: authority.from,
      charterSeq,
      quorum: model.spec.versions.quorum,
      minimumVoters: model.spec.versions.minimumVoters,
      validators: signers,
    },
    input: { ...input.input, from: input.from, agreed: input.agreed, asked: input.asked },
    missingValues: model.spec.data?.missingValues,
    pulledAt: new Date(now).toISOString(),
  };
}

/** The content of a JSON file. */
export const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;
