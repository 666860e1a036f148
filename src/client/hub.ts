import { join } from 'node:path';
import { systemClock } from '../lib/base/index.ts';
import { hubFetcher } from '../ml/downloads/index.ts';
import { downloadFiles, type HubFetch, hubSource, type PretrainedSource } from '../ml/pretrained/index.ts';
import type { ClientIo } from './io.ts';

export interface HubDownload {
  readonly repository: string;
  readonly revision?: string | undefined;
  /** An empty folder, which the caller deletes. */
  readonly scratch: string;
  /** Default: true. */
  readonly hasWeights?: boolean;
}

export interface UserHubOptions extends Pick<HubDownload, 'repository' | 'revision'> {
  /** The flag that names the repository, for messages. */
  readonly flag?: string;
  readonly choose?: Parameters<typeof hubSource>[1];
}

/** A repository with the user's `HF_ENDPOINT` and `HF_TOKEN`. @throws PretrainedError */
export const userHubSource = (
  { flag, choose, ...named }: UserHubOptions,
  env: ClientIo['env'],
  fetch: HubFetch,
): PretrainedSource =>
  hubSource(
    {
      ...named,
      ...(flag && { fields: { repository: flag, endpoint: 'HF_ENDPOINT', token: 'HF_TOKEN' } }),
      endpoint: env.HF_ENDPOINT || undefined,
      token: async () => env.HF_TOKEN || undefined,
      fetch,
      clock: systemClock,
    },
    choose,
  );

/** Downloads a model with the user's `HF_ENDPOINT` and `HF_TOKEN`. @returns its folder @throws PretrainedError */
export async function downloadFromHub(
  { repository, revision, scratch, hasWeights = true }: HubDownload,
  { env, signal }: Pick<ClientIo, 'env' | 'signal'>,
): Promise<string> {
  await using fetcher = hubFetcher(env);
  const source = userHubSource({ repository, revision }, env, fetcher.fetch);
  const pin = await source.pin({ signal });
  const files = pin.files.filter(({ path }) => hasWeights || !path.endsWith('.safetensors'));
  const [folder, partial] = [join(scratch, 'base'), join(scratch, 'partial')];
  await downloadFiles(source, { ...pin, files }, { folder, partial, signal, onProgress: () => undefined });
  return folder;
}
