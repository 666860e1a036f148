/** What the folder of a job's result says about its origin. Pure. */
import { shortCid } from '../../api/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import type { ChainJob, Deployment } from '../../market/chain/index.ts';
import { ModelError } from '../../ml/data/index.ts';
import { checkTensors, descriptionOf, type ModelDescription } from '../../ml/learning/index.ts';
import { decodeManifest, type Manifest } from '../../network/chunks/index.ts';
import { shown } from '../../network/joint/index.ts';
import { failed } from '../errors.ts';
import type { PulledFile } from '../pull/folder.ts';
import { json, MANIFEST_FILE, METADATA_FILE, schemaFile, versionJson } from '../pull/model-files.ts';

/** The votes for the version, as validators encode them. */
export const CERTIFICATE_FILE = 'certificate.cbor';

/** A manifest that says what its weights mean. */
export interface DescribedManifest {
  readonly manifest: Manifest & { readonly v: 2 };
  readonly manifestBlock: Uint8Array;
  readonly description: ModelDescription;
}

/** @throws CommandError if the block is no such manifest */
export function describedManifest(version: string, manifestBlock: Uint8Array): DescribedManifest {
  try {
    const manifest = decodeManifest(manifestBlock);
    if (manifest.v === 2 && 'code' in manifest.description)
      throw failed(
        `Version ${shortCid(version)} was trained by your own code, so no job on a chain has made it.`,
        'Use murmur pull, which checks the certificate and all weights of such a version.',
      );
    const description = descriptionOf(manifest);
    if (manifest.v === 1 || description === undefined)
      throw new ModelError('Its manifest has format 1, which names neither spec nor data.');
    if (manifest.base === undefined) checkTensors(description, manifest.tensors);
    return { manifest, manifestBlock, description };
  } catch (error) {
    if (!(error instanceof ModelError || error instanceof MalformedError)) throw error;
    throw failed(
      `Version ${shortCid(version)} cannot be read by this release of murmur. ${shown(error.message, 400)}`,
      'Use the release of murmur that the validators run.',
    );
  }
}

export interface PulledResult extends DescribedManifest {
  readonly version: string;
  readonly name: string;
  readonly job: ChainJob;
  readonly deployment: Deployment;
  readonly certificate: Uint8Array | undefined;
  /** Release of this program. */
  readonly release: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** The files that do not depend on the format. */
export function resultFiles(pulled: PulledResult): readonly PulledFile[] {
  const { version, name, manifest, manifestBlock, description, job, deployment, certificate, now } = pulled;
  const metadata = {
    apiVersion: 'murmuration.dev/pulled/v1',
    model: { network: manifest.network, name, uid: manifest.model, labels: {} },
    task: description.task,
    version: versionJson(version, manifest),
    job: { id: job.id, chainId: deployment.chainId, contract: deployment.contracts.jobs, specDigest: job.specDigest },
    release: pulled.release,
    pulledAt: new Date(now).toISOString(),
  };
  return [
    schemaFile(description),
    { name: MANIFEST_FILE, content: manifestBlock },
    ...(certificate === undefined ? [] : [{ name: CERTIFICATE_FILE, content: certificate }]),
    { name: METADATA_FILE, content: json(metadata) },
  ];
}
