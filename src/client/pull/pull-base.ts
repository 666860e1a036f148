/** Pulls the files of a pretrained model. They have no certificate: the signed charter names them. */
import { join } from 'node:path';
import { z } from 'zod';
import { type PretrainedPin, shortCid } from '../../api/index.ts';
import { extentsOf, layoutOfManifest } from '../../ml/downloads/index.ts';
import { checkPin, matchesPin } from '../../ml/pretrained/index.ts';
import { decodeManifest, type Manifest, matches } from '../../network/chunks/index.ts';
import { failed, usageError } from '../errors.ts';
import { fetchJson } from '../pod/exchange.ts';
import { chunkRanges } from '../pod/shapes.ts';
import { BaseFolder } from './base-folder.ts';
import type { Source } from './fetch-blocks.ts';
import {
  checkSameVersion,
  fetchInto,
  fetchManifestBlock,
  type OnProgress,
  type PullContext,
  type Target,
  unwritable,
} from './fetch-version.ts';
import type { PulledFile } from './folder.ts';
import { json, METADATA_FILE } from './model-files.ts';
import type { Chosen, Pulled, PullOptions } from './pull-version.ts';

const holders = z.array(z.object({ name: z.string(), ranges: chunkRanges.optional() }));
const catalog = z.object({ models: z.array(z.object({ uid: z.string(), base: z.object({ holders }).optional() })) });

interface BaseTarget extends Target {
  /** Changes the verified files before the folder gets its name, and returns their note. An interrupted pull fetches changed chunks again. */
  readonly edit?: (folder: string) => Promise<PulledFile>;
}

const WITHOUT_ADAPTER = 'These files are the base alone, without architecture.pretrained.adapter.';

/** Downloads the files, or checks those that are there. @throws CommandError */
export async function pullBase(
  options: BaseTarget & Pick<PullOptions, 'version'>,
  from: Chosen,
  context: PullContext,
  onProgress?: OnProgress,
) {
  const { out, shown, present, version: wanted } = options;
  const { model, authority, charter } = from;
  const { pin, base, name, uid, spec } = model;
  const { namespace, where } = context.connection;
  if (pin === undefined || base === undefined)
    throw failed(
      `Validators have not stored the files of model ${name} yet.`,
      `See the progress: murmur status ${where}`,
    );
  if ((wanted?.kind === 'cid' && wanted.cid !== base.cid) || (wanted?.kind === 'number' && wanted.age !== 0))
    throw usageError(`The files of the pretrained model have one version, ${base.cid}.`, 'Leave out --version.');
  checkPin(pin);
  const sources = await sourcesOf(from, context);
  const manifest = decodeManifest(await fetchManifestBlock(base.cid, sources, name, context));
  const { bytes, chunks } = manifest;
  const about = {
    version: { cid: base.cid, short: shortCid(base.cid), updates: 0, trainedUpdates: 0, bytes, chunks: chunks.length },
    task: spec.task ?? 'classification',
    vouchedFor: true,
    checkedAgainst: { authority: authority.peerId, authorityFrom: authority.from, charterSeq: charter.seq },
  };
  let got = { fetched: new Map<string, number>(), alreadyHere: chunks.length };
  if (present.is === 'pulled') {
    checkSameVersion(present.version, base.cid, shown);
    await checkFiles(out, pin, context, `Delete ${shown} and pull again.`);
  } else {
    const note = json({
      apiVersion: 'murmuration.dev/pulled/v1',
      model: { namespace, network: charter.network, name, uid, labels: model.labels ?? {} },
      ...about,
      pretrained: { hub: spec.architecture.pretrained?.hub, ...pin },
      pulledAt: new Date(context.io.now()).toISOString(),
    });
    got = await download(options, { version: base.cid, manifest, sources, pin, note }, context, onProgress);
  }
  const pulled: Pulled = {
    ...{ namespace, network: spec.network, model: name, folder: out, format: 'transformers', ...about },
    ...{ signedBy: [], verifiedThrough: undefined, input: { from: 'manifest', agreed: 0, asked: 0 } },
    ...{
      fetched: Object.fromEntries([...got.fetched].sort()),
      alreadyHere: got.alreadyHere,
      warnings: pin.adapter ? [WITHOUT_ADAPTER] : [],
    },
  };
  return { pulled, manifest, pin, got };
}

interface Base {
  readonly version: string;
  readonly manifest: Manifest;
  readonly sources: readonly Source[];
  readonly pin: PretrainedPin;
  /** The content of murmuration.json. */
  readonly note: string;
}

/** Writes each chunk to its places in the files as it arrives. */
async function download(options: BaseTarget, base: Base, context: PullContext, onProgress?: OnProgress) {
  const { out, shown } = options;
  const { version, manifest, pin, note } = base;
  const layout = layoutOfManifest(manifest, pin);
  if (layout === undefined) {
    throw failed(
      `The manifest of version ${shortCid(version)} does not describe the pinned files.`,
      'Use the release of murmur that the validators run.',
    );
  }
  const extents = extentsOf(layout);
  const refuse = (error: unknown): never => {
    throw unwritable(shown, error);
  };
  await using folder = await BaseFolder.open(`${out}.${version.slice(-12)}.part`, pin).catch(refuse);
  const missing: number[] = [];
  for (const [chunk, cid] of manifest.chunks.entries()) {
    context.signal.throwIfAborted();
    if (!matches(cid, await folder.read(extents[chunk] ?? []))) missing.push(chunk);
  }
  const write = (chunk: number, bytes: Uint8Array) => folder.write(extents[chunk] ?? [], bytes);
  const fetched = await fetchInto({ missing, write }, options, base, context, onProgress);
  await folder.flush(pin).catch(refuse);
  await checkFiles(folder.part, pin, context, `Do not use these files, and delete ${folder.part}.`);
  const edited = await options.edit?.(folder.part).catch(refuse);
  if (edited !== undefined) await folder.flush(pin).catch(refuse);
  await folder.finish(edited ?? { name: METADATA_FILE, content: note }, out).catch(refuse);
  return { fetched, alreadyHere: manifest.chunks.length - missing.length };
}

async function checkFiles(
  folder: string,
  { files }: PretrainedPin,
  { signal }: PullContext,
  fix: string,
): Promise<void> {
  for (const file of files) {
    if (!(await matchesPin(join(folder, file.path), file, signal)))
      throw failed(`${file.path} does not have the hash that the charter has pinned.`, fix);
  }
}

/** All validators, with the chunks that the first one knows them to hold. Without its answer, they are tried in turn. */
async function sourcesOf({ model, pods }: Chosen, { connection, signal }: PullContext): Promise<readonly Source[]> {
  const [pod = ''] = pods.values();
  const answer = await fetchJson({ ...connection, pod }, `/v1/models?q=${model.name}`, catalog, signal);
  const known = 'value' in answer ? answer.value.models.find(({ uid }) => uid === model.uid)?.base?.holders : [];
  return [...pods].map(([node, name]) => ({ name, ranges: known?.find((one) => one.name === node)?.ranges }));
}
