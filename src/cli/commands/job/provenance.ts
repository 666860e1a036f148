import { join, resolve } from 'node:path';
import type { Chain, ChainJob, Hex } from '../../../chain/index.ts';
import { ZERO_HASH } from '../../../chain/index.ts';
import { checkedChunks, digestOfVersion, pieceRootOf, versionOfDigest } from '../../../chunks/index.ts';
import { failed } from '../../../client/errors.ts';
import { projectFolder, releaseVersion } from '../../../client/folders.ts';
import { cidOf } from '../../../client/pull/fetch-version.ts';
import { readChunk } from '../../../client/pull/folder.ts';
import { MANIFEST_FILE } from '../../../client/pull/model-files.ts';
import { checkFiles, readNotes } from '../../../client/results/check-files.ts';
import { describedManifest } from '../../../client/results/job-folder.ts';
import {
  type Attested,
  type Facts,
  type JobDigests,
  NOT_PROVEN,
  type Verdict,
  verdictOf,
} from '../../../client/results/verdict.ts';
import { loadData, sha256OfData } from '../../../data/index.ts';
import { vetJobSpec } from '../../../joint/index.ts';
import { specSha256Of } from '../../../learning/index.ts';
import { shown as safe } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { type Rows, rowLines } from '../../chain/transact.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

const MAX_PARENTS = 16;

const FIXES: Readonly<Record<Exclude<Verdict, 'Attested'>, string>> = {
  Changed: 'Do not use this folder. Delete it, and pull the model again with this release of murmur.',
  NotAttested:
    'Check --chain. Validators attest one version of a model in each period: try again after the next statement, or pull an attested one.',
  Contradicted: 'Do not rely on this version, and tell the owners of the network.',
};

/** Checks a pulled folder against its manifest, and the manifest against the chain. It fails unless the verdict is `Attested`. */
export async function provenance(shown: string, flags: ChainFlags, io: Io): Promise<void> {
  const folder = resolve(io.folder, shown);
  const notes = await readNotes(folder, shown);
  const { version, metadata } = notes;
  if (metadata.version.cid !== version) {
    const problems = [`${MANIFEST_FILE} is not the manifest of version ${safe(metadata.version.cid)}.`];
    if (flags.output === 'json') printJson(io.out, 'Provenance', { folder, verdict: 'Changed', problems });
    throw failed(`Changed. ${problems.join(' ')}`, FIXES.Changed);
  }
  const described = describedManifest(version, notes.manifestBlock);
  const { manifest } = described;
  const files = await checkFiles(folder, { ...notes, ...described }, releaseVersion());
  const chunks = checkedChunks(manifest, (_, index) => readChunk(folder, manifest, index));
  const pieces = files.changed.length === 0 ? await pieceRootOf(chunks) : undefined;
  const digest = digestOfVersion(cidOf(version));
  const { facts, parents, deployment } = await withChain(flags, io, async ({ chain, deployment }) => {
    const [{ network }, attested] = [await chain.view(), await chain.attestation(digest)];
    const job = attested && (await jobOf(chain, attested, metadata.job?.id));
    const ordered = job && (await digestsOf(job));
    const facts: Facts = { manifest, files, pieces, network, attested, ordered, claimedJob: metadata.job?.id };
    return { facts, parents: await parentsOf(chain, attested?.parent ?? ZERO_HASH), deployment };
  });
  const { verdict, problems } = verdictOf(facts);
  const { attested, ordered } = facts;
  const job = ordered && {
    id: ordered.job.id,
    specDigest: ordered.job.specDigest,
    isItsSpec: ordered.spec === manifest.sha256.spec,
    isItsData: ordered.data === manifest.sha256.data,
    isFinalResult: ordered.job.closedAt !== 0 && ordered.job.result?.version === digest,
  };
  const attestation = attested && {
    chainId: deployment.chainId,
    contract: deployment.contracts.jobs,
    period: attested.period,
    block: attested.block,
    height: attested.height,
    spec: attested.spec.slice(2),
    data: attested.data.slice(2),
    parents,
  };
  if (flags.output === 'json') {
    const all = { folder, verdict, problems, version, files, attestation, job, notProven: NOT_PROVEN };
    printJson(io.out, 'Provenance', all);
  } else {
    const rows: Rows[number][] = [['version', version]];
    for (const [head, names] of Object.entries(files)) if (names.length > 0) rows.push([head, names.join(', ')]);
    if (attestation !== undefined) {
      const { period, block, chainId, spec, data } = attestation;
      const asked = (isSame: boolean, what: string) => `, ${isSame ? '' : 'NOT '}what job ${job?.id} ${what}`;
      rows.push(
        ['attested', `for period ${period}, in block ${block} of chain ${chainId}`],
        ['job', job === undefined ? 'none' : `${job.id}, ${job.isFinalResult ? 'its' : 'not its'} final result`],
        ['spec', `${spec}${job === undefined ? '' : asked(job.isItsSpec, 'published')}`],
        ['data', `${data}${job === undefined ? '' : asked(job.isItsData, 'named')}`],
        ...parents.map(({ version: cid, period: of }) => {
          return [
            'parent',
            `${cid}, ${of === undefined ? 'not attested itself' : `attested for period ${of}`}`,
          ] as const;
        }),
      );
    }
    const end = verdict === 'Attested' ? ['Attested. The files are those of the attested version.', ...NOT_PROVEN] : [];
    io.out.write(`${[safe(shown), ...rowLines(rows), ...end].join('\n')}\n`);
  }
  if (verdict !== 'Attested')
    throw failed(`${verdict.replace('NotA', 'Not a')}. ${problems.join(' ')}`, FIXES[verdict]);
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
  return { job, spec, data: await sha256OfData(file, data.source.builtin).finally(release) };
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
