import { createHash } from 'node:crypto';
import path from 'node:path';
import { errorMessage } from '../../../lib/base/index.ts';
import { DataError } from '../errors.ts';
import { storeBytes, tooLarge } from '../files/store-bytes.ts';
import { notData, safe, withoutData } from '../safe-text.ts';
import { copyFolder } from './copy-folder.ts';
import { type ChosenFiles, neededFiles } from './needed-files.ts';
import type { DataSource, Folders, Opened, OpenOptions, RemoteFile } from './source.ts';

const minute = 60_000;
/** The bucket or the repository. */
const ROOT = /^(s3:\/\/|hf:\/\/datasets\/[^/]+\/)[^/]+/;

/** A file or folder in a bucket (s3://) or in a data set of a hub (hf://). The last name may have one `*`. */
export function remoteSource(url: string): DataSource {
  const root = ROOT.exec(url)?.[0] ?? url;
  const isOnHub = url.startsWith('hf:');
  const name = path.posix.basename(url);
  const isCommit = isOnHub && /@[0-9a-f]{40}$/.test(root);
  return {
    describe: () => ({ file: name, dataset: isOnHub ? path.posix.basename(root) : name }),
    sibling: (file) => remoteSource(root + path.posix.join('/', path.posix.dirname(url.slice(root.length)), file)),
    open: (options) =>
      download(url, options).catch((error: unknown) => {
        if (error instanceof DataError) throw error;
        const fix = 'Check the network connection to it.';
        throw new DataError(
          'DataUnreachable',
          safe`${notData(url)} cannot be read (${notData(errorMessage(withoutData(error)))}). ${fix}`,
        );
      }),
    ...(!isCommit && { fingerprint: (context) => fingerprint(url, context) }),
    // Stores charge for requests, and hubs limit them.
    pollMs: isOnHub ? 5 * minute : minute,
  };
}

async function download(url: string, options: OpenOptions): Promise<Opened> {
  const { signal, maxBytes, onPart } = options;
  const { files, skipped } = await filesAt(url, options, signal);
  const size = files.reduce((sum, file) => sum + file.size, 0);
  if (size > maxBytes) throw tooLarge(notData(url), maxBytes);
  const [first] = files;
  if (first?.path === '') {
    const { bytes, sha256 } = await storeBytes(first.read(signal), notData(url), options, (done) => onPart(done, size));
    options.verify(sha256);
    return { bytes, digest: sha256 };
  }
  if (options.sha256 === undefined)
    return copyFolder({ files, skipped }, { ...options, onPart: (done) => onPart(done, size) });
  throw new DataError(
    'DataDigestMismatch',
    safe`${notData(url)} is a folder, so data.sha256 cannot be checked. Remove data.sha256, or name one file.`,
  );
}

async function fingerprint(url: string, context: Folders): Promise<string> {
  const signal = AbortSignal.any([AbortSignal.timeout(minute), ...(context.signal ? [context.signal] : [])]);
  try {
    const { files } = await filesAt(url, context, signal);
    const versions = files.map(({ path, size, version }) => [path, size, version]);
    return createHash('sha256').update(JSON.stringify(versions)).digest('hex');
  } catch (error) {
    // A state like any other, or one failure at the start would end the polling.
    if (error instanceof DataError || signal.aborted) return 'unreachable';
    throw error;
  }
}

/** The files to download; at least one. */
async function filesAt(url: string, { list }: Folders, signal: AbortSignal): Promise<ChosenFiles> {
  if (list === undefined)
    throw new DataError('DataUnreachable', safe`Only validators can read ${notData(url)}. Use a copy.`);
  const folder = url.slice(0, url.lastIndexOf('/') + 1);
  const [start = '', end, ...more] = url.slice(folder.length).split('*');
  if (folder.includes('*') || more.length > 0)
    throw new DataError(
      'DataUnreachable',
      safe`${notData(url)} may have only one *, in its last name. Name the folder instead.`,
    );
  const matches = ({ path }: RemoteFile): boolean =>
    !path.includes('/') && path.startsWith(start) && path.slice(start.length).endsWith(end ?? '');
  const found = await list(end === undefined ? url : folder, signal);
  const { files, skipped } =
    found[0]?.path === ''
      ? { files: found, skipped: [] }
      : neededFiles(found, notData(url), end === undefined ? undefined : matches);
  if (files.length > 0)
    return { files: files.map((file) => ({ ...file, read: (signal) => wholeFile(file, url, signal) })), skipped };
  throw new DataError(
    'DataUnreachable',
    safe`There are no data at ${notData(url)}. Correct the URL, or put the files there.`,
  );
}

/** The limit was checked with the listed sizes, so the content must keep to them. */
async function* wholeFile(file: RemoteFile, url: string, signal: AbortSignal): AsyncIterable<Uint8Array> {
  let size = 0;
  for await (const part of file.read(signal)) {
    size += part.length;
    if (size > file.size) break;
    yield part;
  }
  if (size !== file.size)
    throw new DataError(
      'DataUnreachable',
      safe`${notData(url)} changed during the download. Wait until the export is complete.`,
    );
}
