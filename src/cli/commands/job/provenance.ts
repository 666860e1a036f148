import { resolve } from 'node:path';
import { failed } from '../../../client/errors.ts';
import { releaseVersion } from '../../../client/folders.ts';
import { cidOf } from '../../../client/pull/fetch-version.ts';
import { chunksInFolder } from '../../../client/pull/folder.ts';
import { MANIFEST_FILE } from '../../../client/pull/model-files.ts';
import { readAttestation } from '../../../client/results/attestation.ts';
import { checkFiles, readNotes } from '../../../client/results/check-files.ts';
import { describedManifest } from '../../../client/results/job-folder.ts';
import { NOT_PROVEN, type Verdict, verdictOf } from '../../../client/results/verdict.ts';
import { checkedChunks, digestOfVersion, pieceRootOf } from '../../../network/chunks/index.ts';
import { shown as safe } from '../../../network/joint/index.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { type Rows, rowLines } from '../../chain/transact.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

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
  const chunks = checkedChunks(manifest, chunksInFolder(folder, manifest));
  const pieces = files.changed.length === 0 ? await pieceRootOf(chunks) : undefined;
  const digest = digestOfVersion(cidOf(version));
  const { parents, deployment, ...facts } = await withChain(flags, io, async ({ chain, deployment }) => ({
    ...(await readAttestation(chain, digest, metadata.job?.id)),
    deployment,
  }));
  const { verdict, problems } = verdictOf({ ...facts, manifest, files, pieces });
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
