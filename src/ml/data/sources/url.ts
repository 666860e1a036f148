import { errorMessage } from '../../../lib/base/index.ts';
import { DataError } from '../errors.ts';
import { diskSource, memorySource, unpacked } from '../files/byte-source.ts';
import type { DataBytes } from '../files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import { redactedUrl } from '../files/shown-address.ts';
import { type StoredBytes, storeBytes } from '../files/store-bytes.ts';
import { notData, safe } from '../safe-text.ts';
import type { DataSource, OpenOptions } from './source.ts';

/** A file on a web server. @param fix what to do if it cannot be read */
export function urlSource(url: string, fix = 'Fix data.source.url, or the network connection to it.'): DataSource {
  const shown = redactedUrl(url);
  const name = URL.parse(url)?.pathname.split('/').at(-1) ?? '';
  return {
    describe: () => ({ file: name || shown, dataset: name }),
    sibling: (file) => urlSource(new URL(file, url).href, fix),
    async open(options) {
      try {
        return { bytes: await download(url, options) };
      } catch (error) {
        if (error instanceof DataError) throw error;
        // The error itself only says "fetch failed". It is not passed on, since it may contain the whole address with secrets.
        const why = errorMessage(error instanceof Error && error.cause instanceof Error ? error.cause : error);
        throw new DataError(
          'DataUnreachable',
          safe`${notData(shown)} cannot be read (${notData(why.replaceAll(url, shown))}). ${notData(fix)}`,
        );
      }
    },
  };
}

/**
 * Downloads one file.
 *
 * With `Content-Encoding: gzip`, the file on the server may be a `.csv.gz` or a `.csv` that is compressed for the transfer only.
 * The digest shows which one it is. Without a digest the content is decoded, as HTTP defines it.
 */
async function download(url: string, options: OpenOptions): Promise<DataBytes> {
  const name = redactedUrl(url);
  const { ok, status, body, encoding, size } = await options.fetch(url, { signal: options.signal });
  if (status === 401 || status === 403) {
    throw new DataError(
      'DataUnreachable',
      safe`${notData(name)} answered with status ${status}. Fix the URL, or give it a valid token in spec.template.spec.grants of the fleet.`,
    );
  }
  if (!ok)
    throw new DataError('DataUnreachable', safe`${notData(name)} answered with status ${status}. Fix data.source.url.`);
  const sent = await storeBytes(body ?? [], notData(name), options, (bytes) => options.onPart(bytes, size));
  if (sent.sha256 === options.sha256) return sent.bytes;
  const isCompressed = encoding !== undefined && /^(x-)?gzip$/i.test(encoding.trim());
  const file = isCompressed ? await decoded(sent, name, options) : sent;
  options.verify(file.sha256);
  return file.bytes;
}

async function decoded({ bytes }: StoredBytes, file: string, options: OpenOptions): Promise<StoredBytes> {
  const name = notData(file);
  const isInMemory = bytes instanceof Uint8Array;
  const source = isInMemory ? memorySource(name, bytes) : diskSource(name, bytes.descriptor, bytes.size);
  const plain = await storeBytes(unpacked(source, DEFAULT_DATA_LIMITS), name, options, (done) => options.onPart(done));
  if (!isInMemory) {
    const at = options.opened.findIndex(({ fd }) => fd === bytes.descriptor);
    for (const handle of options.opened.splice(at, 1)) await handle.close();
  }
  return plain;
}
