/** Gets the weights that a receipt names: from pulled folders, or from the validators. */
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import type { NamedTensor } from '../../lib/codec/index.ts';
import { assemble, decodeManifest, type Manifest, manifestCid } from '../../network/chunks/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { failed, fileReason, usageError } from '../errors.ts';
import { cacheFolder } from '../folders.ts';
import type { ClientIo } from '../io.ts';
import { chooseVersion } from '../pull/choose-version.ts';
import { fetchInto } from '../pull/fetch-version.ts';
import { chunksInFolder, inspectFolder, missingIn } from '../pull/folder.ts';
import { MANIFEST_FILE, METADATA_FILE } from '../pull/model-files.ts';
import { pullBase } from '../pull/pull-base.ts';
import type { Chosen } from '../pull/pull-version.ts';
import { offlineBase } from './offline-base.ts';

/** The weights of a version, checked against its CID. */
export interface ReceiptWeights {
  /** Absent if the version is the base of a pretrained model. Each call of `tensors` gives a new copy. */
  readonly trained?: { readonly manifest: Manifest; readonly tensors: () => Promise<readonly NamedTensor[]> };
  readonly base?: { readonly cid: string; readonly folder: string };
}

const baseOf = (manifest: Manifest): string | undefined => (manifest.v === 1 ? undefined : manifest.base?.toString());

/** Downloads a version after checking that it is certified. A base is kept in the cache folder. @throws CommandError */
export async function fetchWeights(
  cid: string,
  from: Chosen,
  connection: Connection,
  io: ClientIo,
): Promise<ReceiptWeights> {
  const { signal } = io;
  const context = { connection, io, signal };
  const model = from.model.name;
  const fetchBase = async (base: string) => {
    const out = join(cacheFolder(io.env), 'bases', base);
    const present = await inspectFolder(out, METADATA_FILE);
    if (present.is !== 'pulled') io.note(`Downloading the pretrained model to ${out}`);
    const target = { model, out, shown: out, present, version: { kind: 'cid', cid: base } } as const;
    await pullBase(target, from, context);
    return { cid: base, folder: out };
  };
  if (cid === from.model.base?.cid) return { base: await fetchBase(cid) };
  const now = Math.floor(io.now() / 1000);
  const found = await chooseVersion({ kind: 'cid', cid }, { ...connection, ...from, now, signal }, context);
  const { manifest } = found;
  const chunks = new Map<number, Uint8Array>();
  const write = async (chunk: number, bytes: Uint8Array) => void chunks.set(chunk, bytes);
  await fetchInto({ missing: [...manifest.chunks.keys()], write }, { model, shown: '' }, found, context);
  const base = baseOf(manifest);
  return {
    trained: { manifest, tensors: () => assemble(manifest, async (_cid, chunk) => chunks.get(chunk)) },
    ...(base !== undefined && { base: await fetchBase(base) }),
  };
}

const noteSchema = z.object({ version: z.object({ cid: z.string() }), pretrained: z.unknown().optional() });

/** Finds a version, and its base if it has one, among folders of `murmur pull`. @throws CommandError */
export async function pulledWeights(cid: string, folders: readonly string[], io: ClientIo): Promise<ReceiptWeights> {
  const notes = await Promise.all(folders.map((shown) => noteIn(shown, io)));
  const find = (wanted: string, fix: string) => {
    const found = notes.find(({ version }) => version.cid === wanted);
    if (found !== undefined) return found;
    throw usageError(`No folder has version ${wanted}, which the answer needs.`, `Add the folder of: ${fix}`);
  };
  const damaged = (shown: string) => failed(`${shown} was changed or damaged.`, 'Delete the folder and pull again.');
  // Its CID is computed from the files, since other weights would make a right answer look forged.
  const baseIn = ({ version, shown }: (typeof notes)[number]) =>
    offlineBase({ cid: version.cid, pretrained: {}, folder: shown, scratch: tmpdir() }, io);
  const note = find(cid, `murmur pull MODEL --version ${cid}`);
  if (note.pretrained !== undefined) return { base: await baseIn(note) };
  const { folder, shown } = note;
  const block = await readFile(join(folder, MANIFEST_FILE)).catch(() => undefined);
  if (block === undefined || manifestCid(block).toString() !== cid) throw damaged(shown);
  const manifest = decodeManifest(block);
  if ((await missingIn(folder, manifest)).length > 0) throw damaged(shown);
  const base = baseOf(manifest);
  return {
    trained: { manifest, tensors: () => assemble(manifest, chunksInFolder(folder, manifest)) },
    ...(base !== undefined && { base: await baseIn(find(base, 'murmur pull MODEL --format transformers')) }),
  };
}

async function noteIn(shown: string, io: ClientIo) {
  const folder = resolve(io.folder, shown);
  try {
    return { ...noteSchema.parse(JSON.parse(await readFile(join(folder, METADATA_FILE), 'utf8'))), folder, shown };
  } catch (error) {
    const why = error instanceof z.ZodError ? 'it names no version' : fileReason(error);
    throw usageError(
      `${join(shown, METADATA_FILE)} cannot be read: ${why}.`,
      'Name a folder that murmur pull has written.',
    );
  }
}
