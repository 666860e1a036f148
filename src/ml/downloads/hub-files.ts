import { unescape as percentDecoded } from 'node:querystring';
import { systemClock } from '../../lib/base/index.ts';
import { DataError, fromData, notData, type RemoteFile, type SafeText, safe } from '../data/index.ts';
import { datasetFiles, type HubFetch, PretrainedError } from '../pretrained/index.ts';
import { type Grants, grantFor, leadsUpwards, tokenFor } from './grants.ts';

/** As in huggingface_hub, these revisions may be written with their slashes. */
const DATASET_URL = /^hf:\/\/datasets\/([^/]+\/[^/@]+)(?:@(refs\/(?:convert|pr)\/[^/]+|[^/]+))?\/?(.*?)\/?$/;

/** The files at an hf:// URL. @throws DataError */
export async function hubFiles(
  url: string,
  grants: Grants,
  fetch: HubFetch,
  signal: AbortSignal,
): Promise<RemoteFile[]> {
  const [, repository = '', written = 'main', at = ''] = DATASET_URL.exec(url) ?? [];
  // DuckDB and Polars call the hub's conversion to Parquet so.
  const revision = written === '~parquet' ? 'refs/convert/parquet' : percentDecoded(written);
  if (leadsUpwards(`/${revision}/${at}`))
    throw new DataError('DataUnreachable', safe`${notData(url)} leads out of its repository. Use a path without "..".`);
  const root = `hf://datasets/${repository}`;
  const { endpoint } = grantFor(grants, root) ?? {};
  const grant = `the fleet's grant for ${root}`;
  const fields = { repository: 'data.source.url', endpoint: `endpoint of ${grant}`, token: grant };
  const token = () => tokenFor(grants, root);
  const hub = { repository, revision, endpoint, token, fields, fetch, clock: systemClock };
  const files = await datasetFiles(hub, at, signal).catch((error: unknown) => failAsData(error, notData));
  return files.map(({ path, bytes, digest, read }) => ({
    path: at === '' ? path : path.slice(at.length + 1),
    size: bytes,
    version: digest,
    async *read(signal) {
      try {
        yield* read(signal);
      } catch (error) {
        failAsData(error, (message) =>
          fromData(
            message,
            safe`A file of ${notData(url)} cannot be read. Check the network connection to the hub, and the fleet's grant for it.`,
          ),
        );
      }
    },
  }));
}

function failAsData(error: unknown, shown: (message: string) => SafeText): never {
  throw error instanceof PretrainedError ? new DataError('DataUnreachable', shown(error.message)) : error;
}
