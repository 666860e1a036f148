import type { FetchLike, ListFiles } from '../data/index.ts';
import type { Environment, Reach } from './dispatcher.ts';
import { fileFetcher } from './file-fetcher.ts';
import { grantsOf, tokenFor } from './grants.ts';
import { hubFetcher } from './hub-fetcher.ts';
import { hubFiles } from './hub-files.ts';
import { openBucket } from './s3/open-bucket.ts';

export interface DataFetcherOptions {
  readonly env?: Environment | undefined;
  readonly mounts: string;
  /** Default: anywhere. */
  readonly reach?: Reach | undefined;
}

/** Reads the files of one Model from web servers, buckets and hubs, with the credentials that the fleet grants it. */
export function dataFetcher(options: DataFetcherOptions): { fetch: FetchLike; list: ListFiles } & AsyncDisposable {
  const { env, reach } = options;
  const grants = grantsOf(options, reach);
  const opened = new AsyncDisposableStack();
  const web = fileFetcher(env, reach, undefined, (url) => tokenFor(grants, url));
  opened.defer(web.close);
  const hubs = opened.use(hubFetcher(env));
  return {
    fetch: web.fetch,
    async list(url, signal) {
      if (url.startsWith('hf:')) return hubFiles(url, grants, (to, request) => hubs.fetch(to, request, reach), signal);
      const bucket = opened.use(await openBucket(url, 'read', grants));
      const single = await bucket.head(signal);
      // Hadoop marks a folder with an empty object.
      const objects = single?.size ? [single] : await bucket.list('', signal);
      return objects.map(({ key, size, etag }) => ({
        path: key,
        size,
        version: etag,
        async *read(signal) {
          // The caller notices a deleted object by its size.
          yield* (await bucket.get(key, signal, etag)) ?? [];
        },
      }));
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}
