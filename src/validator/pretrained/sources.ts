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
import { HostRefusedError } from '../downloads/allowed-addresses.ts';
import { type Dialer, dispatcherFor, type Environment } from '../downloads/dispatcher.ts';
import { RateLimits } from '../downloads/rate-limits.ts';
import type { Reach } from '../downloads/reach.ts';
import type { JobLimits } from '../jobs/job-limits.ts';

/** @param reach default: anywhere */
type LimitedFetch = (...request: [...Parameters<HubFetch>, reach?: Reach]) => ReturnType<HubFetch>;

/** Requests to hubs, within their rate limits, and through the same proxies as those for data files. */
export function hubFetcher(env: Environment = {}, dialer?: Dialer): { readonly fetch: LimitedFetch } & AsyncDisposable {
  const limits = new RateLimits(systemClock);
  // One for each reach, or the spec of a stranger could use a connection that is open for one of ours.
  const dispatchers = new Map<string, Dispatcher>();
  const within =
    (reach: Reach): HubFetch =>
    async (url, { headers, signal }) => {
      const key = JSON.stringify(reach);
      const dispatcher = dispatchers.get(key) ?? dispatcherFor(env, reach, dialer);
      dispatchers.set(key, dispatcher);
      const all = { ...headers, 'accept-encoding': 'identity', 'user-agent': 'murmuration' };
      const response = await request(url, { dispatcher, signal, headers: all });
      response.body.on('error', () => undefined); // a body that is aborted without being read
      return { status: response.statusCode, headers: response.headers, body: response.body };
    };
  return {
    fetch: (url, options, reach = 'anywhere') =>
      limits.send(within(reach), url, options).catch((error: unknown) => {
        if (!(error instanceof HostRefusedError)) throw error;
        throw new PretrainedError('HubUnreachable', `The pretrained model cannot be downloaded: ${error.message}.`);
      }),
    async [Symbol.asyncDispose]() {
      await Promise.all([...dispatchers.values()].map((dispatcher) => dispatcher.destroy()));
    },
  };
}

/**
 * The source of a job's pretrained model, which keeps to the limits of jobs. A job cannot name a mirror, so the owner does, in `HF_ENDPOINT`.
 * @throws PretrainedError
 */
export function jobSourceOf(
  pretrained: Pretrained,
  mounts: string,
  fetch: HubFetch,
  limits: JobLimits,
  { HF_ENDPOINT: endpoint }: Environment = {},
): PretrainedSource {
  if (endpoint && !/^https?:$/.test(URL.parse(endpoint)?.protocol ?? ''))
    throw new PretrainedError('HubUnreachable', 'HF_ENDPOINT of the validator is not an HTTP URL. Correct it.');
  const source = sourceOf(endpoint ? { ...pretrained, endpoint } : pretrained, mounts, fetch);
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
