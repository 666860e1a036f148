/** Reads what a chain says about a version: its attestation, its job and its parents. */
import { join } from 'node:path';
import type { Chain, ChainJob, Hex } from '../../market/chain/index.ts';
import { ZERO_HASH } from '../../market/chain/index.ts';
import { loadData, notData, sha256OfData } from '../../ml/data/index.ts';
import { specSha256Of } from '../../ml/learning/index.ts';
import { versionOfDigest } from '../../network/chunks/index.ts';
import { vetJobSpec } from '../../network/joint/index.ts';
import { projectFolder } from '../folders.ts';
import type { Attested, JobDigests } from './verdict.ts';

const MAX_PARENTS = 16;

/** @param claimedJob the job that a pulled folder names */
export async function readAttestation(chain: Chain, digest: Hex, claimedJob: number | undefined) {
  const [{ network }, attested] = [await chain.view(), await chain.attestation(digest)];
  const job = attested && (await jobOf(chain, attested, claimedJob));
  const ordered = job && (await digestsOf(job));
  return { network, attested, ordered, claimedJob, parents: await parentsOf(chain, attested?.parent ?? ZERO_HASH) };
}

/** The first attestation of a version may name no job, so the job that the folder names counts if the version is its result. */
async function jobOf(chain: Chain, attested: Attested, claimed: number | undefined): Promise<ChainJob | undefined> {
  const named = claimed === undefined ? undefined : await chain.job(claimed);
  if (named?.result?.version === attested.version) return named;
  return attested.job === 0 ? undefined : chain.job(attested.job);
}

/** Computes what validators put into a manifest. Nothing is downloaded: a spec has the digest of a file at an address. */
async function digestsOf(job: ChainJob): Promise<JobDigests> {
  const vetted = vetJobSpec(job.spec, undefined, job.terms.pay);
  const data = 'spec' in vetted ? vetted.spec.data : undefined;
  if ('problems' in vetted || data === undefined) return { job };
  const spec = specSha256Of({ ...vetted.spec, data });
  if (data.sha256 !== undefined || data.source.builtin === undefined) return { job, spec, data: data.sha256 };
  const { file, release } = await loadData(data, { dataDir: join(projectFolder, 'data'), fetch });
  return { job, spec, data: await sha256OfData(file, notData(data.source.builtin)).finally(release) };
}

/** The parent of a version, and further ones for as long as they were attested too. */
async function parentsOf(
  chain: Chain,
  first: Hex,
): Promise<readonly { version: string; period?: number; block?: number }[]> {
  const parents = [];
  for (let digest = first; digest !== ZERO_HASH && parents.length < MAX_PARENTS; ) {
    const found = await chain.attestation(digest);
    parents.push({
      version: versionOfDigest(digest).toString(),
      ...(found && { period: found.period, block: found.block }),
    });
    digest = found?.parent ?? ZERO_HASH;
  }
  return parents;
}
