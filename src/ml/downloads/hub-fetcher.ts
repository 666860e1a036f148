import { type Dispatcher, request } from 'undici';
import { systemClock } from '../../lib/base/index.ts';
import { type HubFetch, PretrainedError } from '../pretrained/index.ts';
import { HostRefusedError } from './allowed-addresses.ts';
import { type Dialer, dispatcherFor, type Environment, type Reach } from './dispatcher.ts';
import { RateLimits } from './rate-limits.ts';

/** @param reach default: anywhere */
type LimitedFetch = (...request: [...Parameters<HubFetch>, reach?: Reach]) => ReturnType<HubFetch>;

/** For the whole process, since each attempt to load data has a fetcher of its own. */
const limits = new RateLimits(systemClock);

/** Requests to hubs, within their rate limits, and through the same proxies as those for data files. */
export function hubFetcher(env: Environment = {}, dialer?: Dialer): { readonly fetch: LimitedFetch } & AsyncDisposable {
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
