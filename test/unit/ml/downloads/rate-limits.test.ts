import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import type { Clock } from '../../../../src/lib/base/index.ts';
import { RateLimits } from '../../../../src/ml/downloads/rate-limits.ts';
import type { HubFetch } from '../../../../src/ml/pretrained/index.ts';

const API = 'https://hub.test/api/models/a/b';
const { signal } = new AbortController();

/** A hub that gives this answer at first, and then status 200. Waiting takes no real time. */
function hubWith(status: number, headers: Record<string, string>, times = 1) {
  const time = { ms: 0 };
  const clock: Clock = {
    now: () => time.ms,
    monotonic: () => time.ms,
    after(ms, run) {
      time.ms += ms;
      queueMicrotask(run);
      return () => undefined;
    },
  };
  const askedAt: number[] = [];
  const fetch: HubFetch = async () => ({
    ...(askedAt.push(time.ms / 1000) <= times ? { status, headers } : { status: 200, headers: {} }),
    body: Readable.from([]),
  });
  const limits = new RateLimits(clock);
  const get = (url = API, sent = {}) => limits.send(fetch, new URL(url), { headers: sent, signal });
  return { time, askedAt, get };
}

it.each([
  [429, { ratelimit: '"api";r=0;t=240' }, 240],
  [429, { ratelimit: '"day";r=10;t=900, "api"; t=100; r=0' }, 100],
  [429, { ratelimit: '"api";r=0;t=99999999999999999999' }, 3600],
  [429, { 'retry-after': '120' }, 120],
  [503, { 'retry-after': new Date(90_000).toUTCString() }, 90],
  [429, { ratelimit: 'soon' }, 30],
])('after status %i with %o, sends nothing for %i s', async (status, headers, seconds) => {
  const { time, askedAt, get } = hubWith(status, headers);
  const message = `The rate limit of hub.test allows no requests until ${new Date(seconds * 1000).toUTCString()}`;
  await expect(get()).rejects.toThrow(message);
  time.ms = (seconds - 20) * 1000;
  await expect(get()).rejects.toThrow(message);
  time.ms += 10_000;
  await get();
  expect(askedAt).toEqual([0, seconds]);
});

it('waits for the end of a short limit', async () => {
  const { askedAt, get } = hubWith(429, { ratelimit: '"api";r=0;t=3' });
  expect([(await get()).status, askedAt]).toEqual([200, [0, 3]]);
});

it('gives up if short limits do not end', async () => {
  await expect(hubWith(429, { 'retry-after': '0' }, 100).get()).rejects.toThrow('rate limit');
});

it('pauses after the last request of a quota, but not for files, a new token or another hub', async () => {
  const { askedAt, get } = hubWith(200, { ratelimit: '"api";r=0;t=5' });
  await get();
  await get('https://hub.test/a/b/resolve/main/config.json');
  await get(API, { authorization: 'Bearer new' });
  await get('https://mirror.test/api/models/a/b');
  await get();
  expect(askedAt).toEqual([0, 0, 0, 0, 5]);
});
