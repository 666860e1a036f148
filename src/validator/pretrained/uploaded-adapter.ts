import { createHash } from 'node:crypto';
import type { PinnedFile } from '../../api/index.ts';
import { aborted } from '../../lib/base/index.ts';
import { DataError, type OpenUpload } from '../../ml/data/index.ts';
import { chooseAdapterFiles, PretrainedError, type PretrainedSource } from '../../ml/pretrained/index.ts';

/** After this time without the whole upload, the status says so, and the search begins again. */
const WAIT_MS = 120_000;

const notHere = (why: string): PretrainedError =>
  new PretrainedError('PretrainedNotFound', `${why} Send it: murmur train FILE --name MODEL --adapter FOLDER`);

/** The adapter of `architecture.pretrained.adapter.upload`. @param uploads absent on a server, which gets it from validators */
export function uploadedAdapter(cid: string, uploads: OpenUpload | undefined): PretrainedSource {
  const open = async (path: string, signal: AbortSignal): ReturnType<OpenUpload> => {
    if (uploads === undefined) throw notHere('No validator offers the adapter.');
    const stalled = new AbortController();
    const timer = setTimeout(() => stalled.abort(), WAIT_MS);
    let arrived = 0;
    const onPart = (bytes: number): void => {
      if (bytes > arrived) timer.refresh();
      arrived = bytes;
    };
    try {
      return await uploads(cid, path, { signal: AbortSignal.any([signal, stalled.signal]), onPart });
    } catch (error) {
      if (error instanceof DataError) throw notHere(error.message);
      throw stalled.signal.aborted ? notHere('The adapter has not arrived, or only in part.') : error;
    } finally {
      clearTimeout(timer);
    }
  };
  return {
    name: 'the uploaded adapter',
    async *read(_pin, path, start, signal) {
      let position = 0;
      for await (const part of (await open(path, signal)).parts) {
        if (position + part.length > start) yield part.subarray(Math.max(0, start - position));
        position += part.length;
      }
    },
    async pin({ signal }) {
      // The validators find the files, and a server has no problem to report meanwhile.
      if (uploads === undefined) await aborted(signal);
      const size = async (path: string): Promise<number> => (await open(path, signal)).size;
      const files: PinnedFile[] = [];
      for (const path of await chooseAdapterFiles({ name: 'The upload', size })) {
        const hash = createHash('sha256');
        const { size: bytes, parts } = await open(path, signal);
        for await (const part of parts) hash.update(part);
        files.push({ path, bytes, digest: `sha256:${hash.digest('hex')}` });
      }
      return { files };
    },
  };
}
