import { type Clock, sleep } from '../../lib/base/index.ts';
import { type HubFetch, PretrainedError } from '../pretrained/index.ts';

type Response = Awaited<ReturnType<HubFetch>>;

/** A request waits this long for the end of a limit, which is less than the time after which it counts as stalled. */
const MAX_WAIT_MS = 15_000;
const MIN_PAUSE_MS = 1000;
/** A wrong header must not stop downloads for good. */
const MAX_PAUSE_MS = 3_600_000;
/** After status 429 without a time. */
const DEFAULT_PAUSE_MS = 30_000;

const isRefusal = ({ status }: Response): boolean => status === 429 || status === 503;

/** The pause that `Retry-After` asks for, or a used-up quota in `RateLimit`, such as `"api";r=0;t=55`. */
function pauseMsOf(response: Response, now: number): number | undefined {
  const { status, headers } = response;
  const resets = String(headers.ratelimit)
    .split(',')
    .filter((quota) => /; ?r=0\b/.test(quota))
    .map((quota) => 1000 * Number(/; ?t=(\d+)/.exec(quota)?.[1]));
  const after = isRefusal(response) ? String(headers['retry-after']) : '';
  const retry = /^\d+$/.test(after) ? 1000 * Number(after) : Date.parse(after) - now;
  const pauses = [...resets, retry].filter((ms) => !Number.isNaN(ms));
  if (pauses.length === 0) return status === 429 ? DEFAULT_PAUSE_MS : undefined;
  return Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, ...pauses));
}

/** The pauses that hubs have asked for. They hold for all Models, and outlast retries and changes of specs. */
export class RateLimits {
  readonly #clock: Clock;
  /** `end` is on the monotonic clock, `date` is the same time for messages. */
  readonly #pauses = new Map<string, { readonly end: number; readonly date: string }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sends a request, after a short pause if there is one. @throws PretrainedError during a long one, so that the status shows it */
  async send(fetch: HubFetch, ...[url, options]: Parameters<HubFetch>): Promise<Response> {
    const clock = this.#clock;
    const { authorization } = options.headers;
    // A hub counts for each token, and files apart from its API.
    const quota = JSON.stringify([url.origin, url.pathname.includes('/resolve/'), authorization]);
    const latest = clock.monotonic() + MAX_WAIT_MS;
    for (;;) {
      const pause = this.#pauses.get(quota);
      if (pause !== undefined && pause.end > clock.monotonic()) {
        if (pause.end > latest) throw limited(url, pause.date, authorization !== undefined);
        await sleep(clock, pause.end - clock.monotonic(), options.signal);
        continue;
      }
      this.#pauses.delete(quota);
      const response = await fetch(url, options);
      const ms = pauseMsOf(response, clock.now());
      if (ms === undefined) return response;
      this.#pauses.set(quota, { end: clock.monotonic() + ms, date: new Date(clock.now() + ms).toUTCString() });
      if (!isRefusal(response)) return response;
    }
  }
}

function limited({ host, pathname }: URL, date: string, hasToken: boolean): PretrainedError {
  const [what, field] = hasToken ? ['a mirror', 'endpoint'] : ['a token', 'tokenSecretRef'];
  const fix = `${what} in ${pathname.includes('/datasets/') ? 'a grant of the fleet' : `architecture.pretrained.${field}`}`;
  return new PretrainedError(
    'HubUnreachable',
    `The rate limit of ${host} allows no requests until ${date}. Wait until then, or name ${fix}.`,
  );
}
