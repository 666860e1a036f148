/** Checks the files of a pulled folder against its manifest. The folder may come from anybody. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { errorCode } from '../../lib/disk/index.ts';
import { MAX_MANIFEST_BYTES, manifestCid } from '../../network/chunks/index.ts';
import { CommandError, fileReason, usageError } from '../errors.ts';
import { missingIn, type PulledFile, Shards, wholeContent } from '../pull/folder.ts';
import { type Exported, FORMATS, type Format, formatFiles } from '../pull/formats.ts';
import { MANIFEST_FILE, METADATA_FILE, schemaFile } from '../pull/model-files.ts';
import type { DescribedManifest } from './job-folder.ts';

/** The list of chunks is the largest part. */
const MAX_JSON_BYTES = 8 * 1024 * 1024;
const MAX_LISTED_FILES = 100;

/** Nothing in it is believed. It only says where to look, and how files were labelled. */
const metadataSchema = z.object({
  model: z.object({ name: z.string().max(253) }),
  version: z.object({ cid: z.string().max(128) }),
  job: z.object({ id: z.int().positive() }).optional(),
  release: z.string().max(64).optional(),
});

export interface PulledNotes {
  readonly metadata: z.output<typeof metadataSchema>;
  /** The CID of the manifest that is in the folder. */
  readonly version: string;
  readonly manifestBlock: Uint8Array;
}

export interface CheckedFiles {
  readonly matching: readonly string[];
  /** Also missing ones. */
  readonly changed: readonly string[];
  /** Files that do not follow from the manifest. */
  readonly unchecked: readonly string[];
}

/** @throws CommandError if it is no pulled folder */
export async function readNotes(folder: string, shown: string): Promise<PulledNotes> {
  const notPulled = (why: string) =>
    usageError(
      `${shown} is not a trained model that murmur has pulled: ${why}.`,
      'Name a folder of `murmur pull` or `murmur job pull`.',
    );
  const read = (name: string, maxBytes: number) =>
    readUpTo(join(folder, name), maxBytes).catch((error: unknown) => {
      throw notPulled(fileReason(error));
    });
  const metadata = jsonIfValid(await read(METADATA_FILE, MAX_JSON_BYTES), metadataSchema);
  if (metadata === undefined) throw notPulled(`its ${METADATA_FILE} is missing or not valid`);
  const manifestBlock = await read(MANIFEST_FILE, MAX_MANIFEST_BYTES);
  if (manifestBlock === undefined) throw notPulled(`its ${MANIFEST_FILE} is missing or not valid`);
  return { metadata, version: manifestCid(manifestBlock).toString(), manifestBlock };
}

/** Hashes the weights, and compares the other files with what the manifest and these weights give. */
export async function checkFiles(
  folder: string,
  found: PulledNotes & DescribedManifest,
  release: string,
): Promise<CheckedFiles> {
  const { manifest, description } = found;
  const names = await readdir(folder);
  const isSame = new Map<string, boolean>([[MANIFEST_FILE, true]]);
  const shards = new Shards(manifest);
  for (const [n, name] of shards.names.entries())
    isSame.set(name, (await sizeOf(join(folder, name))) === shards.sizeOf(n));
  if ([...isSame.values()].every(Boolean))
    for (const chunk of await missingIn(folder, manifest)) isSame.set(shards.locate(chunk).file, false);
  const hasWeights = [...isSame.values()].every(Boolean);
  const compare = (files: readonly PulledFile[]) =>
    Promise.all(files.map(async (file) => [file.name, await hasContent(folder, file)] as const));
  for (const [name, same] of await compare([schemaFile(description)])) isSame.set(name, same);
  const labels = await labelsOf(folder, names, found, release);
  const formats = (['tfjs', 'keras', 'onnx', 'peft', 'safetensors'] as const).filter(
    (format) => hasWeights && names.includes(FORMATS[format].file),
  );
  for (const format of formats) {
    const tries = [];
    for (const label of labels) tries.push(await compare(await filesOf(format, { ...found, ...label }, folder)));
    const compared = tries.find((all) => all.every(([, same]) => same)) ?? tries[0] ?? [];
    for (const [name, same] of compared) isSame.set(name, same);
    if (!isSame.has(FORMATS[format].file)) isSame.set(FORMATS[format].file, false);
  }
  const those = (same: boolean) => [...isSame].flatMap(([name, is]) => (is === same ? name : [])).sort();
  const unchecked = names.filter((name) => !isSame.has(name)).sort();
  return { matching: those(true), changed: those(false), unchecked: unchecked.slice(0, MAX_LISTED_FILES) };
}

/** None if the format cannot hold the model. */
const filesOf = (format: Format, exported: Exported, folder: string): Promise<readonly PulledFile[]> =>
  formatFiles(format, exported, folder).catch((error: unknown) => {
    if (error instanceof CommandError || (error instanceof Error && error.name === 'ModelError')) return [];
    throw error;
  });

/** Files also name the model, the release that wrote them and the commit of a base, which the manifest may not. */
async function labelsOf(
  folder: string,
  names: readonly string[],
  { metadata, description: { architecture } }: PulledNotes & DescribedManifest,
  release: string,
): Promise<readonly Pick<Exported, 'model' | 'release'>[]> {
  const configs = ['model.json', 'adapter_config.json', 'head_config.json'].filter((name) => names.includes(name));
  const text = (await Promise.all(configs.map((name) => readUpTo(join(folder, name), MAX_JSON_BYTES)))).join();
  const pinned = /^[0-9a-f]{40}$/.exec(architecture.pretrained?.revision ?? '')?.[0];
  const commit = pinned ?? /"revision": "([0-9a-f]{40})"/.exec(text)?.[1];
  const writer = /"generatedBy": "murmuration ([^"]{1,64})"/.exec(text)?.[1];
  const model = { name: metadata.model.name, spec: { architecture }, pin: { commit } };
  return [...new Set([writer, metadata.release, release])].flatMap((one) =>
    one === undefined ? [] : { model, release: one },
  );
}

async function hasContent(folder: string, { name, content }: PulledFile): Promise<boolean> {
  const expected = await wholeContent(content);
  return (await readUpTo(join(folder, name), expected.length))?.equals(expected) === true;
}

/** Undefined for what is missing or no regular file, such as a pipe that would never end. */
async function sizeOf(file: string): Promise<number | undefined> {
  try {
    const found = await stat(file);
    return found.isFile() ? found.size : undefined;
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

async function readUpTo(file: string, maxBytes: number): Promise<Buffer | undefined> {
  const size = await sizeOf(file);
  return size === undefined || size > maxBytes ? undefined : readFile(file);
}
