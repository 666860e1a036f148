import { beforeEach, describe, expect, it } from 'vitest';
import type { ListOptions } from '../../../../src/embedded/objects.ts';
import type { Store } from '../../../../src/embedded/store/index.ts';
import { open } from './cluster.ts';
import { configMaps, namespaces, pods } from './kinds.ts';

let objects: Store;

beforeEach(async () => {
  objects = await open({ historyLimit: 20 });
  objects.create(namespaces, '', { metadata: { name: 'default-2' } });
  for (const name of ['c', 'a', 'b']) put(name);
  put('d', 'default-2');
});

const put = (name: string, namespace = 'default') => objects.create(configMaps, namespace, { metadata: { name } });
const page = (options: ListOptions = {}) => {
  const { items, ...rest } = objects.list(configMaps, options);
  return { names: items.map(({ metadata }) => metadata.name).join(' '), ...rest };
};

describe('a list', () => {
  it('is sorted by namespace and name', () => {
    expect(page().names).toBe('d a b c');
    expect(page({ namespace: 'default' }).names).toBe('a b c');
    expect(page({ namespace: 'default-' }).names).toBe('');
  });

  it('returns pages of one snapshot, whatever changes between them', () => {
    const first = page({ limit: 2 });
    expect(first).toMatchObject({ names: 'd a', remainingItemCount: 2 });
    objects.delete(configMaps, { namespace: 'default', name: 'b' });
    put('e');
    const second = page({ limit: 2, continue: first.continue! });
    expect(second).toEqual({ names: 'b c', resourceVersion: first.resourceVersion });
    expect(page().names).toBe('d a c e');
  });

  it('reports an expired page if the history was compacted', () => {
    const { continue: token } = page({ limit: 2 });
    for (let count = 0; count < 40; count += 1) put(`x${count}`);
    expect(() => page({ continue: token! })).toThrow(expect.objectContaining({ code: 410, reason: 'Expired' }));
  });

  it('returns the exact requested version, or one that is not older', () => {
    const { resourceVersion } = page();
    put('e');
    expect(page({ resourceVersion, resourceVersionMatch: 'Exact' }).names).toBe('d a b c');
    expect(page({ resourceVersion, resourceVersionMatch: 'NotOlderThan' }).names).toBe('d a b c e');
    expect(page({ resourceVersion: '0' }).names).toBe('d a b c e');
    const ahead = String(Number(resourceVersion) + 100);
    expect(() => page({ resourceVersion: ahead })).toThrow(/Too large resource version: /);
  });

  it.each([
    [{ resourceVersionMatch: 'Exact' }, /forbidden unless resourceVersion is provided/],
    [{ resourceVersionMatch: 'Some', resourceVersion: '1' }, /Unsupported value: "Some"/],
    [{ resourceVersion: 'x' }, /resourceVersion/],
    [{ continue: 'x' }, /continue key is not valid/],
    [{ labelSelector: 'a b' }, /unable to parse requirement/],
    [{ fieldSelector: 'metadata.name' }, /invalid selector/],
  ])('refuses %j', (options, message) => {
    expect(() => page(options)).toThrow(message);
  });
});

describe('a selector', () => {
  it.each([
    ['', 'a b c'],
    ['tier=x', 'a'],
    ['tier==x', 'a'],
    ['tier!=x', 'b c'],
    ['tier', 'a b'],
    ['!tier', 'c'],
    ['tier in (x, y)', 'a b'],
    ['tier notin (x)', 'b c'],
    ['tier in (x,y),size>3', 'b'],
    ['size<5', 'a'],
    ['example.com/app=web', 'c'],
  ])('by labels, "%s", selects %s', (labelSelector, names) => {
    const labels = { a: { tier: 'x', size: '3' }, b: { tier: 'y', size: '5' }, c: { 'example.com/app': 'web' } };
    for (const [name, given] of Object.entries(labels)) {
      objects.create(pods, 'default', { metadata: { name, labels: given } });
    }
    expect(
      objects
        .list(pods, { labelSelector })
        .items.map(({ metadata }) => metadata.name)
        .join(' '),
    ).toBe(names);
  });

  it.each([
    ['metadata.name=a', 'a'],
    ['spec.nodeName=n,metadata.name!=a', 'b'],
    ['spec.nodeName=', 'c'],
    ['spec.nodeName!=', 'a b'],
  ])('by fields, "%s", selects %s', (fieldSelector, names) => {
    for (const name of ['a', 'b']) objects.create(pods, 'default', { metadata: { name }, spec: { nodeName: 'n' } });
    objects.create(pods, 'default', { metadata: { name: 'c' } });
    expect(
      objects
        .list(pods, { fieldSelector })
        .items.map(({ metadata }) => metadata.name)
        .join(' '),
    ).toBe(names);
  });
});
