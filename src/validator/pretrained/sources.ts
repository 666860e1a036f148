import path from 'node:path';
import { type Dispatcher, interceptors, request } from 'undici';
import type { Pretrained } from '../../api/index.ts';
import { systemClock } from '../../base/index.ts';
import { readIfThere, realDisk } from '../../disk/index.ts';
import { claimSource, type HubFetch, hubSource, type PretrainedSource } from '../../pretrained/index.ts';
import { agentFor, type Environment } from '../learn/fetch-file.ts';

const MAX_REDIRECTS = 10;

/** Requests to hubs, through the same proxies as those for data files. */
export function hubFetcher(env: Environment = {}): { readonly fetch: HubFetch } & AsyncDisposable {
  let agent: Dispatcher | undefined;
  return {
    async fetch(url, { headers, signal }) {
      agent ??= agentFor(env);
      // It removes `authorization` when a redirect leads to another origin.
      const dispatcher = agent.compose(interceptors.redirect({ maxRedirections: MAX_REDIRECTS }));
      const all = { ...headers, 'accept-encoding': 'identity', 'user-agent': 'murmuration' };
      const response = await request(url, { dispatcher, signal, headers: all });
      response.body.on('error', () => undefined); // a body that is aborted without being read
      return { status: response.statusCode, headers: response.headers, body: response.body };
    },
    [Symbol.asyncDispose]: async () => agent?.destroy(),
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
