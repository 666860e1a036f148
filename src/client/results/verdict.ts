/** Compares a version with what the chain says about it. Pure. */
import { type Attestation, type ChainJob, modelDigest, ZERO_HASH } from '../../market/chain/index.ts';
import { digestOfVersion, type PieceRoot } from '../../network/chunks/index.ts';
import type { CheckedFiles } from './check-files.ts';
import type { DescribedManifest } from './job-folder.ts';

export interface Attested extends Attestation {
  readonly period: number;
  readonly block: number;
}

/** The digests that a version must have if it was trained as a job asked. Absent where the job's spec cannot be read. */
export interface JobDigests {
  readonly job: Pick<ChainJob, 'id' | 'specDigest' | 'result' | 'closedAt'>;
  readonly spec?: string;
  readonly data?: string | undefined;
}

export interface Facts {
  readonly manifest: DescribedManifest['manifest'];
  readonly files: CheckedFiles;
  /** Of the weights in the folder, if they are whole. */
  readonly pieces: PieceRoot | undefined;
  /** The name of the deployment. */
  readonly network: string;
  readonly attested: Attested | undefined;
  readonly ordered: JobDigests | undefined;
  /** The job that the folder's own notes name. */
  readonly claimedJob: number | undefined;
}

/**
 * - `Changed`: a file is not what the manifest gives.
 * - `NotAttested`: no statement in a finalized block names the version.
 * - `Contradicted`: the attestation differs from the version, or the version from its job.
 */
export type Verdict = 'Attested' | 'Changed' | 'NotAttested' | 'Contradicted';

export const NOT_PROVEN = [
  'An attestation is the word of validators with more than two thirds of the deposits, which one owner may have alone.',
  'It does not prove that the weights come from this spec and data only, what private rows contained, or that the model is good or safe.',
] as const;

/** @returns `problems`: sentences, none for `Attested` */
export function verdictOf(facts: Facts): { readonly verdict: Verdict; readonly problems: readonly string[] } {
  const { files, attested, manifest, network } = facts;
  if (files.changed.length > 0)
    return { verdict: 'Changed', problems: [`These files were changed or are missing: ${files.changed.join(', ')}.`] };
  if (attested === undefined) {
    const why =
      manifest.network === network
        ? 'No statement in a finalized block names this version.'
        : 'This version was not made by the network of this deployment.';
    return { verdict: 'NotAttested', problems: [why] };
  }
  const problems = [...contradictions(facts, attested), ...jobProblems(facts)];
  return { verdict: problems.length > 0 ? 'Contradicted' : 'Attested', problems };
}

function contradictions({ manifest, pieces, network }: Facts, attested: Attested): readonly string[] {
  const agrees = {
    network: manifest.network === network,
    model: attested.model === modelDigest(manifest.model),
    height: attested.height === manifest.age,
    parent: attested.parent === (manifest.parent === undefined ? ZERO_HASH : digestOfVersion(manifest.parent)),
    spec: attested.spec === `0x${manifest.sha256.spec}`,
    data: attested.data === `0x${manifest.sha256.data}`,
    'root of pieces': attested.pieceRoot === pieces?.pieceRoot && attested.pieces === pieces.pieces,
  };
  return Object.entries(agrees).flatMap(([what, isSame]) =>
    isSame ? [] : `The attestation has another ${what} than the version.`,
  );
}

function jobProblems({ manifest: { sha256 }, ordered, claimedJob }: Facts): readonly string[] {
  if (claimedJob !== undefined && claimedJob !== ordered?.job.id)
    return [`The folder says that it is a result of job ${claimedJob}, but the chain does not.`];
  if (ordered === undefined) return [];
  const { job, spec, data } = ordered;
  if (spec === undefined) return [`This release cannot read the spec of job ${job.id}, so it cannot be compared.`];
  return [
    sha256.spec !== spec && `The version has another spec than job ${job.id} published.`,
    sha256.data !== data && `The version has other data than job ${job.id} named.`,
  ].filter((problem) => problem !== false);
}
