import { DataError } from '../errors.ts';
import { storeBytes } from '../files/store-bytes.ts';
import { notData, safe } from '../safe-text.ts';
import type { DataSource } from './source.ts';

/**
 * A file that was sent to the validators. Without `file`, it is a validator's own file, whose name the charter does not have.
 * @param fix what to do if it does not arrive
 */
export function uploadSource(
  { cid, file: name }: { readonly cid: string; readonly file?: string },
  fix = 'Send it: murmur train FILE --name MODEL',
  isOwn = name === undefined,
): DataSource {
  const file = name ?? 'the uploaded file';
  return {
    describe: () => ({ file, dataset: file }),
    sibling: (other) => uploadSource({ cid, file: other }, fix, isOwn),
    async open(options) {
      const { uploads, signal, onPart } = options;
      if (uploads === undefined)
        throw new DataError(
          'DataUnreachable',
          safe`${notData(file)} is an upload, which only validators can read. Use your copy.`,
        );
      try {
        const { size, parts } = await uploads(cid, name, { signal, onPart, isOwn });
        const { bytes, sha256 } = await storeBytes(parts, notData(file), options, (done) => onPart(done, size));
        options.verify(sha256);
        return { bytes, digest: sha256 };
      } catch (cause) {
        if (!signal.aborted) throw cause;
        throw new DataError(
          'DataUnreachable',
          safe`${notData(file)} has not arrived, or only in part. ${notData(fix)}`,
          { cause },
        );
      }
    },
  };
}
