/** Gets real models from huggingface.co, with the code that validators use. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { hubFetcher } from '../../src/ml/downloads/index.ts';
import { downloadFiles, type PretrainedSource } from '../../src/ml/pretrained/index.ts';
import { sourceOf } from '../../src/validator/pretrained/sources.ts';
import { patient } from '../time-limits.ts';

/** Within CACHE of tools/lib.sh. */
export const MODELS = join(process.env.MURMURATION_CACHE || join(homedir(), '.cache', 'murmuration'), 'models');

export const pinOf = (source: PretrainedSource) => source.pin({ signal: AbortSignal.timeout(patient(120_000)) });

/** Returns the folder with the files of a repository. Files from an earlier run are kept if they have the right hashes. */
export async function download(hub: string, signal: AbortSignal, isWanted = (_path: string) => true): Promise<string> {
  await using fetcher = hubFetcher(process.env);
  const source = sourceOf({ hub }, '', fetcher.fetch);
  const folder = join(MODELS, hub);
  const partial = `${folder}.partial`;
  const pin = await pinOf(source);
  const files = pin.files.filter(({ path }) => isWanted(path));
  await downloadFiles(source, { ...pin, files }, { folder, partial, signal, onProgress: () => undefined });
  return folder;
}
