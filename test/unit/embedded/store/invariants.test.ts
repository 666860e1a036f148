import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { KubeObject } from '../../../../src/embedded/json.ts';
import type { Selection } from '../../../../src/embedded/objects.ts';
import type { Store } from '../../../../src/embedded/store/index.ts';
import { FakeClock, open } from './cluster.ts';
import { configMaps, namespaces } from './kinds.ts';

const settings = { seed: 17, numRuns: 60 };

/** Operations of clients on a few objects, including those that are refused. */
const steps = fc.array(
  fc.record({
    verb: fc.constantFrom('create', 'label', 'finalize', 'unfinalize', 'delete'),
    namespace: fc.constantFrom('default', 'other'),
    name: fc.constantFrom('a', 'b', 'c'),
    label: fc.constantFrom('x', 'y'),
  }),
  { maxLength: 40 },
);
type Step = typeof steps extends fc.Arbitrary<readonly (infer One)[]> ? One : never;

function take(objects: Store, { verb, namespace, name, label }: Step): void {
  const merge = (metadata: object) =>
    objects.patch(configMaps, { namespace, name }, { type: 'merge', body: { metadata } });
  const acts = {
    create: () => objects.create(configMaps, namespace, { metadata: { name, labels: { label } } }),
    label: () => merge({ labels: { label } }),
    finalize: () => merge({ finalizers: ['a.b/c'] }),
    unfinalize: () => merge({ finalizers: null }),
    delete: () => objects.delete(configMaps, { namespace, name }),
  };
  try {
    acts[verb]();
  } catch (error) {
    expect(error).toHaveProperty('reason', expect.stringMatching(/^(NotFound|AlreadyExists|Invalid)$/));
  }
}

const selections: readonly Selection[] = [
  {},
  { namespace: 'other' },
  { labelSelector: 'label=x' },
  { fieldSelector: 'metadata.name!=a' },
];
const keyOf = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;

it('replays its file to the same objects in the same versions', async () => {
  await fc.assert(
    fc.asyncProperty(steps, async (taken) => {
      const folder = mkdtempSync(join(tmpdir(), 'objects-'));
      try {
        const objects = await open({ folder });
        objects.create(namespaces, '', { metadata: { name: 'other' } });
        for (const step of taken) take(objects, step);
        const before = objects.list(configMaps);
        await objects.close();
        const again = await open({ folder });
        expect(again.list(configMaps)).toEqual(before);
        await again.close();
      } finally {
        rmSync(folder, { recursive: true });
      }
    }),
    settings,
  );
});

it('gives the current state by a list at any version and a watch from there, for every selector', async () => {
  await fc.assert(
    fc.asyncProperty(steps, fc.nat(40), fc.constantFrom(...selections), async (taken, when, selection) => {
      const clock = new FakeClock();
      const objects = await open({ clock });
      objects.create(namespaces, '', { metadata: { name: 'other' } });
      for (const step of taken.slice(0, when)) take(objects, step);
      const { items, resourceVersion } = objects.list(configMaps, selection);
      for (const step of taken.slice(when)) take(objects, step);
      const exact = { ...selection, resourceVersion, resourceVersionMatch: 'Exact' };
      expect(objects.list(configMaps, exact).items).toEqual(items);

      const now = objects.list(configMaps, selection);
      const seen = new Map(items.map((object) => [keyOf(object), object]));
      const options = { ...selection, resourceVersion, allowWatchBookmarks: true, timeoutSeconds: 1 };
      setImmediate(() => clock.advance(1_000));
      let last = Number(resourceVersion);
      for await (const { type, object } of objects.watch(configMaps, options, new AbortController().signal)) {
        const event = object as KubeObject;
        const version = Number(event.metadata.resourceVersion);
        expect(version).toBeGreaterThan(last);
        last = version;
        if (type === 'BOOKMARK') continue;
        expect(seen.has(keyOf(event))).toBe(type !== 'ADDED');
        if (type === 'DELETED') seen.delete(keyOf(event));
        else seen.set(keyOf(event), event);
      }
      expect(last).toBe(Number(now.resourceVersion));
      expect([...seen.keys()].sort()).toEqual(now.items.map(keyOf).sort());
      for (const object of now.items) expect(seen.get(keyOf(object))).toBe(object);
    }),
    settings,
  );
});
