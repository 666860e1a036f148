import { beforeEach, describe, expect, it } from 'vitest';
import type { WatchEvent, WatchOptions } from '../../../../src/embedded/objects.ts';
import type { Store } from '../../../../src/embedded/store/index.ts';
import { FakeClock, open } from './cluster.ts';
import { configMaps, pods } from './kinds.ts';

let objects: Store;
let clock: FakeClock;
let stop: AbortController;

beforeEach(async () => {
  clock = new FakeClock();
  objects = await open({ clock, historyLimit: 10 });
  stop = new AbortController();
});

const at = (name: string) => ({ namespace: 'default', name });
const put = (name: string, labels?: Record<string, string>) =>
  objects.create(configMaps, 'default', { metadata: { name, labels } }).object;
const label = (name: string, labels: Record<string, string | null>) =>
  objects.patch(configMaps, at(name), { type: 'merge', body: { metadata: { labels } } }).object;

/** A short description of an event. */
const text = ({ type, object }: WatchEvent): string => {
  const { name, resourceVersion } = (object.metadata ?? {}) as { name?: string; resourceVersion?: string };
  return `${type} ${name ?? resourceVersion ?? object.message}`;
};

function watch(options: WatchOptions = {}) {
  const events = objects.watch(configMaps, options, stop.signal)[Symbol.asyncIterator]();
  return {
    /** The next `count` events. */
    async next(count: number): Promise<readonly string[]> {
      const texts: string[] = [];
      while (texts.length < count) {
        const { value, done } = await events.next();
        if (done === true) return [...texts, 'end'];
        texts.push(text(value));
      }
      return texts;
    },
    event: async (): Promise<WatchEvent> => (await events.next()).value,
  };
}

describe('a watch', () => {
  it('sends the existing objects, then the changes', async () => {
    put('a');
    const { next } = watch();
    put('b');
    label('a', { x: 'y' });
    objects.delete(configMaps, at('a'));
    expect(await next(4)).toEqual(['ADDED a', 'ADDED b', 'MODIFIED a', 'DELETED a']);
    const waiting = next(1);
    put('c');
    expect(await waiting).toEqual(['ADDED c']);
  });

  it('resumes after a version, without the existing objects', async () => {
    const { resourceVersion } = put('a').metadata;
    put('b');
    expect(await watch({ resourceVersion: resourceVersion! }).next(1)).toEqual(['ADDED b']);
  });

  it('marks the end of the initial events, which streaming lists wait for', async () => {
    put('a');
    const { resourceVersion } = objects.list(configMaps);
    const { event } = watch({ sendInitialEvents: true, allowWatchBookmarks: true });
    expect(text(await event())).toBe('ADDED a');
    expect(await event()).toMatchObject({
      type: 'BOOKMARK',
      object: {
        kind: 'ConfigMap',
        metadata: { resourceVersion, annotations: { 'k8s.io/initial-events-end': 'true' } },
      },
    });
  });

  it('reports an object that no longer matches as deleted, in its last matching state', async () => {
    put('a', { x: 'y' });
    const { next, event } = watch({ labelSelector: 'x=y' });
    const { resourceVersion } = label('a', { x: 'z' }).metadata;
    expect(await next(1)).toEqual(['ADDED a']);
    expect(await event()).toMatchObject({
      type: 'DELETED',
      object: { metadata: { name: 'a', labels: { x: 'y' }, resourceVersion } },
    });
    label('a', { other: 'change' });
    label('a', { x: 'y' });
    expect(await next(1)).toEqual(['ADDED a']);
  });

  it('reports an expired version if the history was compacted', async () => {
    const { resourceVersion } = put('a').metadata;
    for (let count = 0; count < 20; count += 1) put(`b${count}`);
    const { next } = watch({ resourceVersion: resourceVersion! });
    expect(await next(2)).toEqual([expect.stringMatching(/^ERROR too old resource version/), 'end']);
  });

  it('reports an expired version to a reader that is too slow', async () => {
    const { next } = watch();
    put('a');
    expect(await next(1)).toEqual(['ADDED a']);
    for (let count = 0; count < 20; count += 1) put(`b${count}`);
    expect(await next(2)).toEqual([expect.stringMatching(/^ERROR too old resource version/), 'end']);
  });

  it('sends bookmarks while it has no events, and before it ends', async () => {
    const { next } = watch({ allowWatchBookmarks: true, timeoutSeconds: 90 });
    const delivered = next(3);
    await new Promise(setImmediate);
    const first = objects.create(pods, 'default', { metadata: { name: 'p' } }).object.metadata.resourceVersion;
    clock.advance(60_000);
    await new Promise(setImmediate);
    const second = objects.create(pods, 'default', { metadata: { name: 'q' } }).object.metadata.resourceVersion;
    clock.advance(30_000);
    expect(await delivered).toEqual([`BOOKMARK ${first}`, `BOOKMARK ${second}`, 'end']);
  });

  it('ends when its signal is aborted', async () => {
    const ended = watch().next(1);
    await new Promise(setImmediate);
    stop.abort();
    expect(await ended).toEqual(['end']);
  });

  it('refuses an invalid selector before it starts', () => {
    expect(() => watch({ fieldSelector: 'data.a=1' })).toThrow('"data.a" is not a known field selector');
  });
});

describe('following', () => {
  it('delivers existing objects at once, then each change in order, including those that followers make', () => {
    put('a');
    const seen: string[] = [];
    const end = objects.follow(configMaps, ({ type, object }) => {
      seen.push(`${type} ${object.metadata.name}`);
      if (type === 'applied' && object.metadata.name === 'b') objects.delete(configMaps, at('a'));
    });
    objects.follow(configMaps, ({ type, object }) => void seen.push(`second: ${type} ${object.metadata.name}`));
    expect(seen).toEqual(['applied a', 'second: applied a']);
    seen.length = 0;
    put('b');
    expect(seen).toEqual(['applied b', 'second: applied b', 'deleted a', 'second: deleted a']);
    end();
    put('c');
    expect(seen.slice(4)).toEqual(['second: applied c']);
  });

  it('delivers nothing twice to a follower that is added while changes are delivered', () => {
    const seen: string[] = [];
    let isFirst = true;
    objects.follow(configMaps, () => {
      if (!isFirst) return;
      isFirst = false;
      put('b');
      objects.follow(configMaps, ({ object }) => void seen.push(object.metadata.name));
    });
    put('a');
    expect(seen).toEqual(['a', 'b']);
  });
});
