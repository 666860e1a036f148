import path from 'node:path';
import type { PinnedFile } from '../../../api/index.ts';
import { hasDigest, hashFor } from './digest.ts';
import { HubClient, type HubOptions } from './hub-client.ts';
import { listFiles, revisionOf } from './hub-source.ts';

export interface DatasetFile extends PinnedFile {
  /** @throws PretrainedError, at the end if the content does not have the listed hash */
  read(signal: AbortSignal): AsyncIterable<Uint8Array>;
}

const encoded = (file: string): string => file.split('/').map(encodeURIComponent).join('/');

/**
 * The file at a path of a data set, or all files below it. They are of one commit.
 * @param at empty for the whole repository
 * @throws PretrainedError
 */
export async function datasetFiles(options: HubOptions, at: string, signal: AbortSignal): Promise<DatasetFile[]> {
  const { repository, revision = 'main' } = options;
  const hub = new HubClient(options);
  const api = `api/datasets/${repository}`;
  const { sha: commit } = await revisionOf(hub, api, revision, signal);
  const list = (folder: string, isRecursive: boolean) => {
    const tree = path.posix.join(`${api}/tree/${commit}`, encoded(folder));
    return listFiles(hub, hub.url(`${tree}?recursive=${isRecursive}`), signal, `path /${at}`);
  };
  const single = at === '' ? undefined : (await list(path.posix.dirname(at), false)).get(at);
  return (single ? [single] : [...(await list(at, true)).values()]).map((file) => ({
    ...file,
    async *read(signal) {
      const url = hub.url(`datasets/${repository}/resolve/${commit}/${encoded(file.path)}`);
      const hash = hashFor(file);
      for await (const part of hub.stream(url, { what: file.path, signal })) {
        hash.update(part);
        yield part;
      }
      if (!hasDigest(hash, file)) throw hub.unreachable(file.path, 'it does not have the listed hash');
    },
  }));
}
