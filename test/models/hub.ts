import { test } from 'vitest';
import { hubFetcher } from '../../src/ml/downloads/index.ts';
import { PretrainedError } from '../../src/ml/pretrained/index.ts';
import { sourceOf } from '../../src/validator/pretrained/sources.ts';
import { pinOf } from './download.ts';

export { download } from './download.ts';

/** Asks the hub for a model. If it is not reachable, this adds a skipped test that says so. */
export async function hubIsReachable(what: string): Promise<boolean> {
  await using fetcher = hubFetcher(process.env);
  try {
    await pinOf(sourceOf({ hub: 'sentence-transformers/all-MiniLM-L6-v2' }, '', fetcher.fetch));
    return true;
  } catch (error) {
    if (!(error instanceof PretrainedError) || error.reason !== 'HubUnreachable') throw error;
    test.skip(`${what} (the hub is not reachable: ${error.message})`);
    return false;
  }
}
