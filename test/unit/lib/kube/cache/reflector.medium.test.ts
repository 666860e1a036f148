import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Clock, silent, systemClock } from '../../../../../src/lib/base/index.ts';
import { type Client, Reflector, Store } from '../../../../../src/lib/kube/index.ts';
import { limit } from '../../../../time-limits.ts';
import { type Act, hang, json, reset, ScriptedServer, status, stream } from '../client/scripted-server.ts';
import { Widget, type Widget as WidgetObject, widget } from '../objects/objects.ts';

/** A clock that skips and records delays of 0.8 to 30 s. */
class SkippingClock implements Clock {
  readonly delays: number[] = [];
  /** The skipped time in milliseconds. */
  skipped = 0;
  now = systemClock.now;
  monotonic = (): number => systemClock.monotonic() + this.skipped;
  after(ms: number, run: () => void): () => void {
    if (ms < 300 || ms >= 59_000) return systemClock.after(ms, run);
    this.delays.push(ms);
    return systemClock.after(1, run);
  }
}

/** It also limits the opening of a stream, which must not run out on a busy machine. */
const SILENCE_MS = 1500;

const added = (name: string, version: number, more: Parameters<typeof widget>[2] = {}) => ({
  type: 'ADDED',
  object: widget(name, version, more),
});
const modified = (name: string, version: number) => ({ type: 'MODIFIED', object: widget(name, version) });
const deleted = (name: string, version: number) => ({ type: 'DELETED', object: widget(name, version) });
const bookmark = (version: number) => ({
  type: 'BOOKMARK',
  object: { metadata: { resourceVersion: String(version) } },
});
const end = (version: number) => ({
  type: 'BOOKMARK',
  object: { metadata: { resourceVersion: String(version), annotations: { 'k8s.io/initial-events-end': 'true' } } },
});
const failure = (code: number, reason: string) => ({
  type: 'ERROR',
  object: { kind: 'Status', code, reason, message: reason },
});
const list = (version: number, names: readonly string[], next = ''): Act =>
  json(200, {
    metadata: { resourceVersion: String(version), continue: next },
    items: names.map((name) => widget(name, version - 1)),
  });
const unserved = status(422, 'Invalid', { message: 'sendInitialEvents is forbidden' });

describe('the reflector', () => {
  let server: ScriptedServer;
  let client: Client;
  let store: Store<WidgetObject>;
  let clock: SkippingClock;
  let watcher: Reflector<WidgetObject>;
  let running: Promise<void>;
  let stop: AbortController;
  let announced: string[];

  beforeEach(async () => {
    server = new ScriptedServer();
    await server.start();
    client = server.client();
    clock = new SkippingClock();
    store = new Store<WidgetObject>();
    announced = [];
    store.subscribe(({ type, object }) =>
      announced.push(`${type} ${object.metadata.name}@${object.metadata.resourceVersion}`),
    );
    stop = new AbortController();
    watch(5000);
  });

  /** The watcher under test. A silent connection counts as dead after `idleMs`, and an older state is accepted after `behindMs`. */
  function watch(idleMs: number, behindMs?: number, isOptional = false): void {
    watcher = new Reflector({
      isOptional,
      client,
      kind: Widget,
      namespace: '',
      clock,
      random: () => 0.5,
      log: silent,
      idleMs,
      behindMs,
      onDelta: (news) => store.feed(news),
    });
  }

  afterEach(async () => {
    stop.abort(new Error('the test is over'));
    await running;
    await client.close();
    await server.stop();
  });

  /** Runs until the store holds `names` and the server has received `requests` requests. */
  async function follow(names: readonly string[], requests: number) {
    running = watcher.run(stop.signal);
    await server.whenAsked(requests);
    const now = () =>
      store
        .list()
        .map((object) => object.metadata.name)
        .sort()
        .join();
    const wanted = [...names].sort().join();
    const isOver = limit(20_000);
    while (now() !== wanted) {
      if (isOver()) throw new Error(`waited in vain for ${wanted}, the store holds ${now()}`);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  const asked = (at: number) => Object.fromEntries(server.asked[at]?.url.searchParams ?? []);

  it('has no objects of an optional kind until that is installed and may be watched', async () => {
    watch(5000, undefined, true);
    let wasSynced = false;
    const installed = stream([added('a', 3), end(9)]);
    server.play(status(404, 'NotFound'), status(403, 'Forbidden'), (...request) => {
      wasSynced = store.hasSynced;
      return installed(...request);
    });
    await follow(['a'], 3);
    expect(wasSynced).toBe(true);
  });

  it('gets the list from the watch if the server supports it', async () => {
    server.play(stream([added('a', 3), added('b', 4), end(9), modified('a', 11)]));
    await follow(['a', 'b'], 1);
    expect(announced).toEqual(['added a@3', 'added b@4', 'updated a@11']);
    expect(asked(0)).toMatchObject({
      watch: '1',
      sendInitialEvents: 'true',
      resourceVersionMatch: 'NotOlderThan',
      allowWatchBookmarks: 'true',
    });
    expect(watcher.state).toBe('watching');
  });

  it('lists page by page otherwise, then watches from there', async () => {
    server.play(unserved, list(9, ['a'], 'more'), list(9, ['b']), stream([added('c', 12)]));
    await follow(['a', 'b', 'c'], 4);
    expect(asked(2)).toMatchObject({ continue: 'more' });
    expect(asked(3)).toMatchObject({ resourceVersion: '9' });
  });

  it('delivers nothing of an interrupted list', async () => {
    server.play(stream([added('a', 3)], 'reset'), stream([added('b', 4), end(9)]));
    await follow(['b'], 2);
    expect(announced).toEqual(['added b@4']);
  });

  it.each([
    ['is refused with 500', status(500, 'InternalError')],
    ['sends an ERROR 500', stream([added('old', 3), failure(500, 'InternalError')])],
    ['sends an ERROR 422', stream([failure(422, 'Invalid')])],
    ['sends an ERROR 504', stream([failure(504, 'Timeout')])],
    ['ends before its last object', stream([added('old', 3)], 'end')],
  ])('falls back to a plain list without delay when the streamed list %s', async (_, failed) => {
    server.play(failed, list(9, ['a']), stream([added('b', 12)]));
    await follow(['a', 'b'], 3);
    expect(asked(1)).not.toHaveProperty('watch');
    expect(announced).toEqual(['added a@8', 'added b@12']);
    expect([clock.delays, watcher.problem]).toEqual([[], undefined]);
  });

  it('streams the next list again after a 500, which may have been temporary', async () => {
    server.play(
      status(500, 'InternalError'),
      list(9, ['a']),
      status(410, 'Expired'),
      stream([added('b', 20), end(30)]),
    );
    await follow(['b'], 4);
    expect(asked(3)).toMatchObject({ sendInitialEvents: 'true' });
  });

  it('waits for Retry-After, and does not ask an overloaded server for a plain list', async () => {
    const later = { 'retry-after': '5' };
    server.play(status(429, 'TooManyRequests', {}, later), status(503, 'ServiceUnavailable', {}, later));
    server.play(list(9, ['a']), hang);
    await follow(['a'], 4);
    expect(asked(1)).toMatchObject({ sendInitialEvents: 'true' });
    expect(clock.delays).toEqual([5000, 5000]);
  });

  it('follows a lagging server that refuses streamed lists once it has caught up', async () => {
    const refused = status(500, 'InternalError');
    server.play(refused, list(9, ['a']), status(410, 'Expired'), refused, list(5, ['old']));
    server.play(refused, list(20, ['b']), hang);
    await follow(['b'], 8);
    expect(announced).toEqual(['added a@8', 'added b@19', 'deleted a@8']);
  });

  it('continues from the last version without delay when the server ends the watch', async () => {
    server.play(stream([end(9), added('a', 11), bookmark(15)], 'end'), stream([added('b', 16)]));
    await follow(['a', 'b'], 2);
    expect(asked(1)).toMatchObject({ resourceVersion: '15' });
    expect(clock.delays).toEqual([]);
  });

  it.each([
    ['a reset', stream([end(9), added('a', 11)], 'reset')],
    ['a cut inside an event', stream([end(9), added('a', 11), '{"type":"AD'], 'end')],
    ['silence', stream([end(9), added('a', 11)])],
    ['an ERROR 500', stream([end(9), added('a', 11), failure(500, 'InternalError')])],
    ['an event without a version', stream([end(9), added('a', 11), { type: 'ADDED', object: {} }])],
  ])('resumes from the last version after %s', async (what, broken) => {
    if (what === 'silence') watch(SILENCE_MS);
    const refused = status(429, 'TooManyRequests', {}, { 'retry-after': '1' });
    server.play(broken, list(11, ['a']), reset, list(12, ['a']), refused, list(15, ['a']), stream([added('b', 16)]));
    await follow(['a', 'b'], 7);
    expect(asked(5)).toMatchObject({ limit: '1' });
    expect(asked(6)).toMatchObject({ resourceVersion: expect.stringMatching(/^(11|9)$/) });
    expect(announced).toEqual(['added a@11', 'added b@16']);
  });

  it.each([
    ['the stream says so', stream([end(9), added('a', 11), failure(410, 'Expired')])],
    ['the request is refused', stream([end(9), added('a', 11)], 'end')],
  ])('relists after 410 (%s), and announces objects that were deleted meanwhile', async (_, first) => {
    server.play(first);
    if (_.startsWith('the request')) server.play(status(410, 'Expired'));
    server.play(stream([added('b', 20), end(30)]));
    await follow(['b'], _.startsWith('the request') ? 3 : 2);
    expect(announced).toEqual(['added a@11', 'added b@20', 'deleted a@11']);
  });

  it('lists again when the server was restored to an older state', async () => {
    server.play(
      stream([end(900), added('a', 911)], 'end'),
      status(504, 'Timeout', {
        details: { causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }] },
      }),
      stream([added('b', 20), end(30)]),
    );
    watch(5000, 0);
    await follow(['b'], 3);
    expect(announced).toEqual(['added a@911', 'added b@20', 'deleted a@911']);
  });

  it('notices by a silent watch that the server was restored to an older state', async () => {
    server.play(stream([end(900), added('a', 911)], 'end'), stream([], 'end'), list(30, ['b']));
    server.play(stream([added('b', 29), end(31)]));
    watch(5000, 0);
    await follow(['b'], 4);
    expect(announced).toEqual(['added a@911', 'added b@29', 'deleted a@911']);
  });

  it.each([
    ['streamed', [stream([added('old', 5), end(8)])], [stream([added('b', 12), end(20)])]],
    ['paged', [unserved, list(8, ['old'])], [list(20, ['b']), hang]],
  ])('does not accept an older list (%s), and continues once the server has caught up', async (_, behind, caughtUp) => {
    const first = stream([end(9), added('a', 11), failure(410, 'Expired')]);
    server.play(first, ...behind, ...behind.slice(-1), ...caughtUp);
    running = watcher.run(stop.signal);
    await server.whenAsked(behind.length + 2);
    expect(watcher.problem).toMatch(/the server is at version 8, older than 11/);
    expect(announced).toEqual(['added a@11']);
    await server.whenAsked(behind.length + 3);
    await expect.poll(() => announced).toEqual(['added a@11', expect.stringMatching(/^added b/), 'deleted a@11']);
    expect(watcher.problem).toBeUndefined();
  });

  it('delivers no event twice, so that deleted objects do not reappear', async () => {
    const before = [added('a', 11), deleted('a', 12), added('b', 13)];
    server.play(stream([end(9), ...before, ...before, added('c', 14), bookmark(10), ...before]));
    await follow(['b', 'c'], 1);
    expect(announced).toEqual(['added a@11', 'deleted a@11', 'added b@13', 'added c@14']);
  });

  it('does not count a second watch without events as progress', async () => {
    watch(SILENCE_MS);
    server.play(stream([end(9)]), list(9, []), stream([]), list(9, []), stream([]), list(9, []), stream([]));
    server.play(list(9, []), stream([added('a', 11)]));
    running = watcher.run(stop.signal);
    await server.whenAsked(4);
    const { lastProgressAt: heard } = watcher;
    await server.whenAsked(7);
    expect(watcher.lastProgressAt).toBe(heard);
    expect(watcher.problem).toContain(`nothing was received for ${SILENCE_MS} ms`);
    await server.whenAsked(9);
    await expect.poll(() => watcher.problem).toBeUndefined();
    expect(watcher.lastProgressAt).toBeGreaterThan(heard);
  });

  it('starts the list again when it expires between two pages', async () => {
    server.play(unserved, list(9, ['a'], 'more'), status(410, 'Expired'), list(12, ['b']), hang);
    await follow(['b'], 5);
  });

  it('backs off while the server is unavailable, up to 30 s', async () => {
    server.play(...Array.from({ length: 8 }, () => reset), stream([added('a', 3), end(9)]));
    await follow(['a'], 9);
    expect(clock.delays).toEqual([800, 1600, 3200, 6400, 12_800, 25_600, 30_000, 30_000]);
  });

  it('does not increase the delay after a watch that has worked for a while', async () => {
    let ahead = 0;
    clock.monotonic = () => systemClock.monotonic() + ahead;
    const works: Act = (request, response) => {
      stream([bookmark(12)])(request, response, '');
      setTimeout(() => {
        ahead += 6_000;
        request.socket.destroy();
      }, 20);
    };
    const again = [works, list(12, [])];
    server.play(stream([end(9)], 'end'), ...again, ...again, ...again, stream([added('a', 13)]));
    await follow(['a'], 8);
    expect(clock.delays).toEqual([800, 800, 800]);
  });

  it('does not increase the delay when a watch breaks soon after one that the server ended in time', async () => {
    const timesOut: Act = (request, response) => {
      stream([bookmark(12)])(request, response, '');
      setTimeout(() => {
        clock.skipped += 6_000;
        response.end();
      }, 20);
    };
    const again = [timesOut, stream([bookmark(12)], 'reset'), list(12, [])];
    server.play(stream([end(9)], 'end'), ...again, ...again, timesOut, reset, list(12, []), stream([added('a', 13)]));
    await follow(['a'], 11);
    expect(clock.delays).toEqual([800, 800, 800]);
  });

  it('notices a restored server by versions in other responses', async () => {
    server.play(stream([end(9), added('a', 11)], 'reset'), list(900, ['a']), stream([], 'end'), list(500, []));
    server.play(stream([end(501)]));
    watch(5000, 0);
    await follow([], 5);
    await expect.poll(() => announced).toEqual(['added a@11', 'deleted a@11']);
  });

  it('reports why it makes no progress, and since when', async () => {
    server.play(...Array.from({ length: 30 }, () => status(403, 'Forbidden')));
    running = watcher.run(stop.signal);
    const before = watcher.lastProgressAt;
    await server.whenAsked(3);
    expect(watcher.problem).toMatch(/watch widgets: 403 Forbidden/);
    expect(watcher.lastProgressAt).toBe(before);
  });

  it('waits between attempts when the server ends every watch at once', async () => {
    server.play(stream([end(9)], 'end'), stream([], 'end'), list(9, []), stream([], 'end'), list(9, []));
    server.play(stream([added('a', 11)]));
    await follow(['a'], 6);
    expect(clock.delays).toEqual([800, 1600]);
  });

  it('does not wait after a watch without events', async () => {
    const quiet: Act = (request, response) => {
      stream([])(request, response, '');
      setTimeout(() => {
        clock.skipped += 2_100;
        response.end();
      }, 20);
    };
    server.play(stream([end(9)], 'end'), quiet, list(9, []), quiet, list(12, []), stream([added('a', 13)]));
    await follow(['a'], 6);
    expect(clock.delays).toEqual([]);
  });

  it('delivers deletions', async () => {
    server.play(stream([added('a', 3), added('b', 4), end(9), deleted('a', 12)]));
    await follow(['b'], 1);
    expect(announced.at(-1)).toBe('deleted a@3');
  });
});
