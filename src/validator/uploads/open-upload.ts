import { concat, DataError, notData, type OpenUpload, safe } from '../../ml/data/index.ts';
import type { World } from '../world.ts';
import type { Replication } from './replication.ts';
import type { UploadStore } from './upload-store.ts';

const POLL_MS = 100;

/** Reads uploads for training. A chunk that turns out to be damaged is waited for like one that has not arrived. */
export function uploadOpener(store: UploadStore, replication: Replication, sleep: World['sleep']): OpenUpload {
  return async (upload, name, { signal, onPart, isOwn = false, hasMapping = false }) => {
    const untilWhole = async (): Promise<void> => {
      replication.check();
      while (!store.isWhole(upload)) {
        if (!store.isWanted(upload))
          throw new DataError('DataChanged', safe`The data were replaced. The new ones are read next.`);
        const failure = replication.failure(upload);
        if (failure !== undefined) throw failure;
        const { bytes, of } = store.progress(upload);
        onPart(bytes, of || undefined);
        await sleep(POLL_MS, signal);
      }
    };
    const read = async (chunk: string): Promise<Uint8Array> => {
      for (;;) {
        const bytes = await store.read(chunk);
        if (bytes !== undefined) return bytes;
        await untilWhole();
      }
    };
    await untilWhole();
    const { files = [], salt, needsMapping } = (await store.manifest(upload)) ?? {};
    // Reports quote cells of shared data, and their embeddings are passed on.
    if (salt !== undefined && !isOwn)
      throw new DataError(
        'DataUnreachable',
        safe`The upload has the own data of a validator. Name it in data.own only.`,
      );
    if (needsMapping && !hasMapping)
      throw new DataError(
        'DataUnreachable',
        concat(
          'The file was sent with a mapping, which data.ownFiles no longer has. A rollback of the CRDs drops it. ',
          'Send the file again with murmur own-data and all flags of its mapping, such as --factor.',
        ),
      );
    const file = files.find((each) => name === undefined || each.name === name);
    if (file === undefined) {
      const names = files.map((each) => each.name).join(' and ');
      throw new DataError(
        'DataUnreachable',
        safe`The upload has no file ${notData(name ?? '')}, only ${notData(names)}. Correct the name in the Model.`,
      );
    }
    const parts = async function* () {
      for (const chunk of file.chunks) yield await read(chunk.toString());
    };
    return { size: file.bytes, parts: parts() };
  };
}
