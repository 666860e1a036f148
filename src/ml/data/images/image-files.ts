import { closeSync, openSync, readdirSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { archiveEntries } from '../files/archive.ts';
import { ArchiveLinks, MAX_PATHS } from '../files/archive-links.ts';
import { type ByteSource, diskSource, readAll } from '../files/byte-source.ts';
import type { DataFolder } from '../files/data-file.ts';
import { unpackedLimit } from '../files/limits.ts';
import { shownPath } from '../files/shown-path.ts';
import type { ArchivedFile } from '../files/zip.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';

const MAX_DEPTH = 8;
const PART_BYTES = 1024 * 1024;

/** An archive of images, or a folder on disk. */
export type ImageSource = (ByteSource | (DataFolder & { readonly name: SafeText })) & {
  /** Present if the images are cells of its table. See embedded-images.ts. */
  readonly embedded?: { readonly labels: CellTable; files(): AsyncIterable<ArchivedFile> };
};

/**
 * The files and folders in an archive or folder. Targets of links are also returned under the path of the link. A link to somewhere
 * outside is returned with an empty `linkTo`.
 * @param isWanted whether a path may be that of an image
 * @throws DataError
 */
export async function* filesIn(
  source: ImageSource,
  isWanted: (path: string) => boolean,
  context: ReadContext,
): AsyncGenerator<ArchivedFile> {
  if (source.embedded !== undefined) return yield* source.embedded.files();
  if ('folder' in source) {
    const root = realpathSync(source.folder);
    yield* filesBelow({ root, name: source.name, visits: new Map() }, root, '', []);
    return;
  }
  const links = new ArchiveLinks(source.name, unpackedLimit(source.size, context.limits));
  for await (const entry of archiveEntries(source, context)) {
    if (entry.linkTo) links.add(entry.path, entry.linkTo);
    else yield entry;
  }
  if (links.size === 0) return;
  // A second pass, since the target of a link may come before the link.
  for await (const entry of archiveEntries(source, context)) {
    if (entry.linkTo !== undefined || !(entry.isFolder || isWanted(entry.path))) continue;
    const paths = links.pathsTo(entry.path, entry.size).map((each) => (entry.isFolder ? `${each}/` : each));
    if (paths.length > 0) yield* underOtherNames(entry, paths);
  }
}

/** Returns a file under several paths. Its bytes can be read only once, so they are kept. */
async function* underOtherNames(entry: ArchivedFile, paths: readonly string[]): AsyncGenerator<ArchivedFile> {
  let held: Promise<Buffer> | undefined;
  const bytes = async function* () {
    held ??= readAll(entry.bytes());
    yield await held;
  };
  for (const each of paths) yield { ...entry, path: each, bytes };
}

/**
 * The files of a folder, sorted by name so that the order is the same on every validator.
 * @param folder real path of the folder
 * @param within path by which it was reached, relative to the root
 * @param ancestors real paths of its ancestors. Links back to them are skipped, since they would never end.
 */
function* filesBelow(
  place: { readonly root: string; readonly name: SafeText; readonly visits: Map<string, number> },
  folder: string,
  within: string,
  ancestors: readonly string[],
): Generator<ArchivedFile> {
  if (ancestors.length > MAX_DEPTH) {
    throw new DataError(
      'DataMalformed',
      safe`${place.name} has folders nested deeper than ${MAX_DEPTH} levels. Move the images up.`,
    );
  }
  const visits = (place.visits.get(folder) ?? 0) + 1;
  place.visits.set(folder, visits);
  if (visits > MAX_PATHS) {
    throw new DataError(
      'DataTooLarge',
      safe`${place.name} has links that lead to one folder by more than ${MAX_PATHS} paths, such as ${shownPath(within)}. Remove these links.`,
    );
  }
  const entries = readdirSync(folder, { withFileTypes: true });
  entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const entry of entries) {
    const inner = within === '' ? entry.name : `${within}/${entry.name}`;
    const found = entry.isSymbolicLink() ? linkedIn(place.root, path.join(folder, entry.name)) : undefined;
    const real = found ?? path.join(folder, entry.name);
    if (entry.isSymbolicLink() && found === undefined) {
      yield { path: inner, size: 0, isFolder: false, linkTo: '', bytes: nothing };
      continue;
    }
    const kind = found === undefined ? entry : statSync(real);
    if (kind.isDirectory()) {
      if (real === folder || ancestors.includes(real)) continue;
      yield { path: `${inner}/`, size: 0, isFolder: true, bytes: nothing };
      yield* filesBelow(place, real, inner, [...ancestors, folder]);
    } else if (kind.isFile()) {
      const { size } = statSync(real);
      yield { path: inner, size, isFolder: false, bytes: () => bytesOf(real, size) };
    }
  }
}

/** Real path of a link's target; undefined if that is outside of the root. */
function linkedIn(root: string, link: string): string | undefined {
  try {
    const real = realpathSync(link);
    return real.startsWith(root + path.sep) ? real : undefined;
  } catch {
    // A link to nothing, or to itself.
    return undefined;
  }
}

async function* nothing(): AsyncGenerator<Buffer> {}

async function* bytesOf(file: string, size: number): AsyncGenerator<Buffer> {
  const descriptor = openSync(file, 'r');
  try {
    const source = diskSource(fromData(file), descriptor, size);
    for (let at = 0; at < size; at += PART_BYTES) yield source.read(at, PART_BYTES);
  } finally {
    closeSync(descriptor);
  }
}
