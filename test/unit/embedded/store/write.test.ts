import { beforeEach, describe, expect, it } from 'vitest';
import type { KubeObject } from '../../../../src/embedded/json.ts';
import type { Resource } from '../../../../src/embedded/resource.ts';
import type { Store } from '../../../../src/embedded/store/index.ts';
import { open } from './cluster.ts';
import { configMaps, definitions, gadgetDefinition, pods } from './kinds.ts';

let objects: Store;
let gadgets: Resource;
const at = (name: string) => ({ namespace: 'default', name });
const map = (name: string, data: Record<string, string> = {}) => ({ metadata: { name }, data });
const create = (resource: Resource, body: unknown) => objects.create(resource, 'default', body).object;

beforeEach(async () => {
  objects = await open();
  objects.create(definitions, '', gadgetDefinition);
  gadgets = objects.resources.find('kube.test', 'v1', 'gadgets')!;
});

describe('creating', () => {
  it('assigns the identity of an object, whatever the client sends', () => {
    const { object, created } = objects.create(configMaps, 'default', {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'a', uid: 'mine', creationTimestamp: null, deletionTimestamp: 'now', labels: {} },
      data: { a: '1' },
    });
    expect(created).toBe(true);
    expect(object).toMatchObject({ apiVersion: 'v1', kind: 'ConfigMap', data: { a: '1' } });
    const { uid, resourceVersion, managedFields, ...metadata } = object.metadata;
    expect(metadata).toEqual({ name: 'a', namespace: 'default', creationTimestamp: '2026-01-01T00:00:00Z' });
    expect(uid).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
    expect(Number(resourceVersion)).toBeGreaterThan(1);
    expect(managedFields).toMatchObject([{ manager: 'unknown', operation: 'Update' }]);
    expect(objects.get(configMaps, at('a'))).toBe(object);
  });

  it('generates a name from generateName', () => {
    expect(create(configMaps, { metadata: { generateName: 'a-' } }).metadata.name).toMatch(/^a-[a-z0-9]{5}$/);
  });

  it.each([
    ['a name that is taken', { metadata: { name: 'taken' } }, 409, 'configmaps "taken" already exists'],
    ['no name', {}, 422, 'ConfigMap "" is invalid: metadata.name: Required value: name or generateName is required'],
    [
      'a name with capitals',
      map('A'),
      422,
      /^ConfigMap "A" is invalid: metadata.name: Invalid value: "A": a lowercase/,
    ],
    ['another kind', { ...map('b'), kind: 'Secret' }, 400, /cannot be handled as a ConfigMap/],
    [
      'another namespace',
      { metadata: { name: 'b', namespace: 'other' } },
      400,
      'the namespace of the provided object does not match the namespace sent on the request',
    ],
  ])('refuses %s', (_, body, code, message) => {
    create(configMaps, map('taken'));
    expect(() => create(configMaps, body)).toThrow(
      expect.objectContaining({
        code,
        message: typeof message === 'string' ? message : expect.stringMatching(message),
      }),
    );
  });

  it('refuses an object in a namespace that is missing', () => {
    expect(() => objects.create(configMaps, 'nowhere', map('a'))).toThrow('namespaces "nowhere" not found');
  });

  it('warns of unknown fields, refuses them or drops them, as the client requests', () => {
    const body = { ...map('a'), spce: 1 };
    const dryRun = true;
    expect(objects.create(configMaps, 'default', body, { dryRun }).warnings).toEqual(['unknown field "spce"']);
    expect(objects.create(configMaps, 'default', body, { dryRun, fieldValidation: 'Ignore' }).warnings).toEqual([]);
    expect(() => objects.create(configMaps, 'default', body, { fieldValidation: 'Strict' })).toThrow(
      'ConfigMap in version "v1" cannot be handled as a ConfigMap: strict decoding error: unknown field "spce"',
    );
  });

  it('stores nothing in a dry run', () => {
    const before = objects.list(configMaps).resourceVersion;
    expect(objects.create(configMaps, 'default', map('a'), { dryRun: true }).object.metadata.uid).toBeTruthy();
    expect(objects.find(configMaps, at('a'))).toBeUndefined();
    expect(objects.list(configMaps).resourceVersion).toBe(before);
  });
});

describe('updating', () => {
  const merge = (resource: Resource, name: string, body: unknown, subresource?: 'status') =>
    objects.patch(resource, at(name), { type: 'merge', body }, subresource === undefined ? {} : { subresource }).object;

  it('increments the generation only if the spec changes', () => {
    expect(create(gadgets, { metadata: { name: 'g' } }).metadata.generation).toBe(1);
    expect(merge(gadgets, 'g', { metadata: { labels: { a: 'b' } } }).metadata.generation).toBe(1);
    expect(merge(gadgets, 'g', { status: { replicas: 3 } }, 'status').metadata.generation).toBe(1);
    expect(merge(gadgets, 'g', { spec: { size: 3 } }).metadata.generation).toBe(2);
  });

  it('writes nothing if nothing changes', () => {
    const made = create(configMaps, map('a', { a: '1' }));
    expect(merge(configMaps, 'a', { data: { a: '1' } })).toBe(made);
    expect(objects.replace(configMaps, at('a'), map('a', { a: '1' })).object).toBe(made);
  });

  it('refuses an update with a stale resourceVersion', () => {
    const { resourceVersion } = create(configMaps, map('a')).metadata;
    const change = { metadata: { resourceVersion }, data: { a: '1' } };
    merge(configMaps, 'a', change);
    expect(() => merge(configMaps, 'a', { ...change, data: { a: '2' } })).toThrow(
      'Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes to the latest version and try again',
    );
  });

  it('updates the status separately from the rest', () => {
    create(gadgets, { metadata: { name: 'g' }, status: { replicas: 9 } });
    expect(merge(gadgets, 'g', { spec: { size: 1 }, status: { replicas: 9 } }).status).toBeUndefined();
    const updated = merge(gadgets, 'g', { spec: { size: 2 }, status: { replicas: 3 } }, 'status');
    expect(updated).toMatchObject({ spec: { size: 1, replicas: 1 }, status: { replicas: 3 } });
  });

  it('scales through the scale subresource', () => {
    create(gadgets, { metadata: { name: 'g' } });
    const scaled = objects.patch(
      gadgets,
      at('g'),
      { type: 'merge', body: { spec: { replicas: 4 } } },
      { subresource: 'scale' },
    );
    expect(scaled.object).toMatchObject({ apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 4 } });
    expect(objects.get(gadgets, at('g')).spec).toEqual({ replicas: 4 });
    expect(objects.get(gadgets, at('g'), 'scale').spec).toEqual({ replicas: 4 });
  });

  it('keeps fields that clients may not change', () => {
    const { uid, creationTimestamp } = create(configMaps, map('a')).metadata;
    const changed = merge(configMaps, 'a', { metadata: { generation: 9, creationTimestamp: '2020-01-01T00:00:00Z' } });
    expect(changed.metadata).toMatchObject({ uid, creationTimestamp });
    expect(changed.metadata.generation).toBeUndefined();
    expect(() => merge(configMaps, 'a', { metadata: { uid: 'other' } })).toThrow(/metadata.uid: .*field is immutable/);
  });
});

describe('server-side apply', () => {
  const apply = (body: object, fieldManager = 'a', force = false) =>
    objects.patch(
      configMaps,
      at('a'),
      { type: 'apply', body: { metadata: { name: 'a' }, ...body }, force },
      { fieldManager },
    );

  it('creates a missing object, and later removes fields that its manager omits', () => {
    expect(apply({ data: { a: '1', b: '2' } }).created).toBe(true);
    const { object, created } = apply({ data: { a: '1' } });
    expect(created).toBe(false);
    expect(object.data).toEqual({ a: '1' });
    expect(apply({ data: { a: '1' } }).object).toBe(object);
  });

  it('reports conflicts unless it is forced', () => {
    apply({ data: { a: '1' } });
    expect(() => apply({ data: { a: '2' } }, 'b')).toThrow('Apply failed with 1 conflict: conflict with "a": .data.a');
    expect(apply({ data: { a: '2' } }, 'b', true).object.data).toEqual({ a: '2' });
  });

  it('does not recreate an object or undo newer changes from a stale copy', () => {
    const { uid, resourceVersion } = apply({ data: { a: '1' } }).object.metadata;
    objects.patch(configMaps, at('a'), { type: 'merge', body: { data: { b: '1' } } });
    const old = { metadata: { name: 'a', uid, resourceVersion }, data: { a: '2' } };
    expect(() => apply(old)).toThrow(expect.objectContaining({ reason: 'Conflict' }));
    objects.delete(configMaps, at('a'));
    expect(() => apply(old)).toThrow(/uid mismatch/);
  });
});

describe('deleting', () => {
  const names = (list: readonly KubeObject[]) => list.map(({ metadata }) => metadata.name);
  const finalize = (resource: Resource, name: string) =>
    objects.patch(resource, at(name), { type: 'merge', body: { metadata: { finalizers: null } } }).object;

  it('removes an object without finalizers at once', () => {
    create(configMaps, map('a'));
    expect(objects.delete(configMaps, at('a'))).toMatchObject({ gone: true, object: { metadata: { name: 'a' } } });
    expect(() => objects.get(configMaps, at('a'))).toThrow('configmaps "a" not found');
  });

  it('keeps an object until its last finalizer is removed', () => {
    create(gadgets, { metadata: { name: 'g', finalizers: ['a.b/c'] } });
    const { object, gone } = objects.delete(gadgets, at('g'));
    expect(gone).toBe(false);
    expect(object.metadata).toMatchObject({ deletionTimestamp: '2026-01-01T00:00:00Z', generation: 2 });
    expect(() => create(gadgets, { metadata: { name: 'g' } })).toThrow(
      /^object is being deleted: gadgets.kube.test "g"/,
    );
    finalize(gadgets, 'g');
    expect(objects.find(gadgets, at('g'))).toBeUndefined();
  });

  it('gives a running pod its grace period, which a second request can shorten', () => {
    create(pods, { metadata: { name: 'p' }, spec: { nodeName: 'n', terminationGracePeriodSeconds: 30 } });
    expect(objects.delete(pods, at('p')).object.metadata).toMatchObject({
      deletionTimestamp: '2026-01-01T00:00:30Z',
      deletionGracePeriodSeconds: 30,
    });
    expect(objects.delete(pods, at('p'), { gracePeriodSeconds: 60 }).object.metadata.deletionGracePeriodSeconds).toBe(
      30,
    );
    expect(objects.delete(pods, at('p'), { gracePeriodSeconds: 5 }).object.metadata).toMatchObject({
      deletionTimestamp: '2026-01-01T00:00:05Z',
      deletionGracePeriodSeconds: 5,
    });
    expect(objects.delete(pods, at('p'), { gracePeriodSeconds: 0 }).gone).toBe(true);
  });

  it('removes an unscheduled pod at once', () => {
    create(pods, { metadata: { name: 'p' }, spec: { terminationGracePeriodSeconds: 30 } });
    expect(objects.delete(pods, at('p')).gone).toBe(true);
  });

  it('adds a finalizer for the garbage collector', () => {
    for (const name of ['a', 'b']) create(configMaps, map(name));
    const finalizers = (name: string, propagationPolicy: 'Foreground' | 'Orphan') =>
      objects.delete(configMaps, at(name), { propagationPolicy }).object.metadata.finalizers;
    expect(finalizers('a', 'Foreground')).toEqual(['foregroundDeletion']);
    expect(finalizers('b', 'Orphan')).toEqual(['orphan']);
  });

  it('deletes an object only if the preconditions match', () => {
    create(configMaps, map('a'));
    expect(() => objects.delete(configMaps, at('a'), { preconditions: { uid: 'other' } })).toThrow(
      expect.objectContaining({ reason: 'Conflict' }),
    );
  });

  it('deletes the objects that match a selector', () => {
    for (const name of ['a', 'b', 'c']) create(configMaps, { metadata: { name, labels: { b: String(name !== 'b') } } });
    expect(names(objects.deleteAll(configMaps, { labelSelector: 'b=true' }))).toEqual(['a', 'c']);
    expect(names(objects.list(configMaps).items)).toEqual(['b']);
  });

  it('deletes the objects of a kind with its CRD', () => {
    create(gadgets, { metadata: { name: 'a' } });
    create(gadgets, { metadata: { name: 'b', finalizers: ['a.b/c'] } });
    const definition = { namespace: '', name: 'gadgets.kube.test' };
    expect(objects.delete(definitions, definition).gone).toBe(false);
    expect(names(objects.list(gadgets).items)).toEqual(['b']);
    expect(objects.resources.find('kube.test', 'v1', 'gadgets')).toBeDefined();
    finalize(gadgets, 'b');
    expect(objects.find(definitions, definition)).toBeUndefined();
    expect(objects.resources.find('kube.test', 'v1', 'gadgets')).toBeUndefined();
  });
});
