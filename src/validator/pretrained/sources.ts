import path from 'node:path';
import { type Dispatcher, request } from 'undici';
import type { Pretrained } from '../../api/index.ts';
import { systemClock } from '../../base/index.ts';
import { readIfThere, realDisk } from '../../disk/index.ts';
import {
  claimSource,
  filesBytes,
  type HubFetch,
  hubSource,
  PretrainedError,
  type PretrainedSource,
} from '../../pretrained/index.ts';
import type { JobLimits } from '../jobs/job-limits.ts';
import { agentFor, type Environment, HostRefusedError, withRedirects } from '../learn/fetch-file.ts';

/** @param hosts if given, the only hosts that are asked, also after redirects */
type LimitedFetch = (...request: [...Parameters<HubFetch>, hosts?: readonly string[]]) => ReturnType<HubFetch>;

/** Requests to hubs, through the same proxies as those for data files. */
export function hubFetcher(env: Environment = {}): { readonly fetch: LimitedFetch } & AsyncDisposable {
  let agent: Dispatcher | undefined;
  return {
    async fetch(url, { headers, signal }, hosts) {
      agent ??= agentFor(env);
      const dispatcher = withRedirects(agent, hosts);
      const all = { ...headers, 'accept-encoding': 'identity', 'user-agent': 'murmuration' };
      const response = await request(url, { dispatcher, signal, headers: all }).catch((error: unknown) => {
        if (!(error instanceof HostRefusedError)) throw error;
        throw new PretrainedError('HubUnreachable', `The pretrained model cannot be downloaded: ${error.message}.`);
      });
      response.body.on('error', () => undefined); // a body that is aborted without being read
      return { status: response.statusCode, headers: response.headers, body: response.body };
    },
    [Symbol.asyncDispose]: async () => agent?.destroy(),
  };
}

/** The source of a job's pretrained model, which keeps to the limits of jobs. @throws PretrainedError */
export function jobSourceOf(
  pretrained: Pretrained,
  mounts: string,
  fetch: LimitedFetch,
  limits: JobLimits,
): PretrainedSource {
  const source = sourceOf(pretrained, mounts, (url, options) => fetch(url, options, limits.hosts));
  return {
    ...source,
    async pin(options) {
      const pin = await source.pin(options);
      if (filesBytes(pin) <= limits.baseBytes) return pin;
      const most = `${limits.baseBytes / 2 ** 20} MiB`;
      throw new PretrainedError(
        'PretrainedUnsupported',
        `The pretrained model of a job may have ${most}. Use a smaller one.`,
      );
    },
  };
}

/** The hub or the claim that a spec names. @throws PretrainedError */
export function sourceOf(pretrained: Pretrained, mounts: string, fetch: HubFetch): PretrainedSource {
  const { hub: repository = '', claim, revision, endpoint, tokenSecretRef: secret } = pretrained;
  if (claim !== undefined) return claimSource(path.join(mounts, 'claim', claim.claimName), claim);
  const token = async (): Promise<string | undefined> => {
    const bytes = secret && (await readIfThere(realDisk, path.join(mounts, 'secret', secret.name, secret.key)));
    return bytes && new TextDecoder().decode(bytes);
  };
  return hubSource({ repository, revision, endpoint, token, fetch, clock: systemClock });
}
