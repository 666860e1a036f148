import { shortCid } from '../../../api/index.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { bytes, count, plural } from '../../../client/numbers.ts';
import { type FetchContext, fetchChunks, fetchManifestBlock } from '../../../client/pull/fetch-version.ts';
import { replacedText } from '../../../client/pull/folder.ts';
import { checkFormat, chooseFormat, FORMATS, type Format } from '../../../client/pull/formats.ts';
import { targetFolder, writeFolder } from '../../../client/pull/pull-version.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { ResultDownload } from '../../../client/results/download.ts';
import { findJob, resultOf } from '../../../client/results/find-job.ts';
import { describedManifest, resultFiles } from '../../../client/results/job-folder.ts';
import { identityFile, readIdentity } from '../../../client/user/identity.ts';
import type { ChainJob } from '../../../market/chain/index.ts';
import { updatesOf, versionOfDigest } from '../../../network/chunks/index.ts';
import { shown as safe, vetJobSpec } from '../../../network/joint/index.ts';
import { isEndpoint, startBuyerNode } from '../../../network/overlay/index.ts';
import { type ChainFlags, type ConnectedChain, withChain } from '../../chain/connect.ts';
import type { Io } from '../../io.ts';
import { chunksText, once, showProgress } from '../../pull/steps.ts';
import { printJson } from '../../render/json.ts';
import { runSteps, type Step } from '../../up/show-steps.ts';

/** Flags of `murmur job pull`. */
export interface JobPullFlags extends ChainFlags {
  readonly out?: string;
  readonly format?: Exclude<Format, 'transformers'>;
  readonly from?: readonly string[];
  readonly identity?: string;
  /** Release of this program. */
  readonly release: string;
}

/** Downloads the version that the chain names as the result of a job, and writes a folder like `murmur pull`. */
export async function jobPull(id: number, flags: JobPullFlags, io: Io): Promise<void> {
  const { out, shown, present } = await targetFolder(flags.out ?? `./job-${id}`, io.folder);
  const { connected, job } = await withChain(flags, io, async (connected) => ({
    connected,
    job: await findJob(connected, id, 'finalized'),
  }));
  const { deployment, where } = connected;
  const version = versionOfDigest(resultOf(job, connected).version).toString();
  const vetted = vetJobSpec(job.spec);
  if ('problems' in vetted) throw failed(`The spec of job ${id} cannot be read. ${vetted.problems[0]}`);
  const { spec, name = `job-${id}` } = vetted;
  const format = chooseFormat(name, spec, flags.format);
  const sources = endpointsOf(flags, connected).map((endpoint) => ({ name: endpoint }));

  await using node = await startBuyerNode(await buyerKey(job, flags, io));
  const download = new ResultDownload(node, id);
  const abort = new AbortController();
  const signal = AbortSignal.any([io.signal, abort.signal]);
  const fix =
    'Try again in a moment, or name another validator with --from. ' +
    `Validators keep a result only for a while after its job has ended: murmur job status ${id} ${where}`;
  const context: FetchContext = { protocol: download.source, fix, io, signal };
  const described = once(async () => {
    const found = describedManifest(version, await fetchManifestBlock(version, sources, name, context));
    checkFormat(format, found.description);
    return found;
  });
  let fetched: ReadonlyMap<string, number> = new Map();
  const save: Step['run'] = async (report) => {
    const found = await described();
    report.begin();
    const target = { model: name, out, shown, present };
    const got = await fetchChunks(target, { ...found, version, sources }, context, showProgress(report));
    const certificate = await download.certificate(version, signal);
    const { hub, revision } = spec.architecture.pretrained ?? {};
    const model = { name, spec, pin: hub === undefined || revision === undefined ? undefined : { commit: revision } };
    const about = { ...found, version, name, model, job, deployment, certificate, release: flags.release };
    const others = () => resultFiles({ ...about, now: io.now() });
    const { replaced } = await writeFolder({ format, out, shown }, { ...about, ...got }, others);
    for (const file of replaced) report.note(replacedText(file));
    fetched = got.fetched;
    return chunksText(found.manifest, got);
  };
  const steps: readonly Step[] = [
    {
      name: 'manifest',
      run: async () => `${shortCid(version)} at ${plural((await described()).manifest.age, 'update')}`,
    },
    { name: 'chunks', run: save },
  ];
  await runSteps(steps, io, (reason) => abort.abort(reason)).catch((error: unknown) => {
    if (!io.signal.aborted) throw error;
    throw failed('Interrupted. The chunks downloaded so far are kept.', 'Run the same command again.');
  });

  const { manifest, description } = await described();
  const isFinal = job.closedAt !== 0;
  if (flags.output === 'json') {
    const { age: updates, bytes: size, chunks } = manifest;
    const counts = { updates, trainedUpdates: updatesOf(manifest), bytes: size, chunks: chunks.length };
    const about = { job: id, isFinal, model: name, folder: out, format, task: description.task };
    const named = { cid: version, short: shortCid(version), ...counts };
    return printJson(io.out, 'PulledResult', { ...about, version: named, fetched: Object.fromEntries(fetched) });
  }
  const lines = [
    `The result of job ${id} at ${count(manifest.age)} updates, as the chain names it: ${bytes(manifest.bytes)} in ${shown}`,
    `version ${version}`,
    ...(isFinal ? [] : ['The job is not closed yet, so a later version can replace this one.']),
    `Check: murmur provenance ${quoted(shown)} ${where}`,
    `Next:  ${FORMATS[format].usage(`${shown}/${FORMATS[format].file}`)}`,
  ];
  io.out.write(`${lines.join('\n')}\n`);
}

function endpointsOf({ from }: JobPullFlags, { file }: ConnectedChain): readonly string[] {
  const example = 'Name a validator, like --from /dns4/market.example.org/tcp/4003';
  const wrong = from?.find((endpoint) => !isEndpoint(endpoint));
  if (wrong !== undefined) throw usageError(`--from ${safe(wrong)} is not a host with a TCP port.`, example);
  const endpoints = from ?? file?.endpoints.filter(isEndpoint) ?? [];
  if (endpoints.length > 0) return [...new Set(endpoints)];
  throw usageError('The deployment names no validator that buyers can dial.', example);
}

async function buyerKey(job: ChainJob, flags: JobPullFlags, io: Io): Promise<Uint8Array> {
  const { key, peerId, file } = await readIdentity(identityFile(flags.identity, io));
  if (peerId === job.peerId) return key;
  throw failed(
    `Only the peer id ${safe(job.peerId, 64)} can pull job ${job.id}, but the key in ${file} is ${peerId}.`,
    'Use the key that the job was submitted with: --identity FILE',
  );
}
