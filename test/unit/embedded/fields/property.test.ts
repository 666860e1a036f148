import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { apply, applyDefaults, mergePatch, prune, strategicPatch } from '../../../../src/embedded/fields/index.ts';
import {
  difference,
  fieldSet,
  intersection,
  type Path,
  pathsOf,
  union,
} from '../../../../src/embedded/fields/owners/field-set.ts';
import { fromFieldsV1, toFieldsV1 } from '../../../../src/embedded/fields/owners/fields-v1.ts';
import type { KubeObject } from '../../../../src/embedded/json.ts';
import type { Schema } from '../../../../src/embedded/resource.ts';
import { deepEqual } from '../../../../src/lib/base/index.ts';
import { mergePatchOf } from '../../../../src/lib/kube/objects/difference.ts';

const SEED = { seed: 17, numRuns: 100 };

const item: Schema = {
  type: 'object',
  properties: { name: { type: 'string' }, side: { type: 'string', default: 'left' }, weight: { type: 'integer' } },
};
const schema: Schema = {
  type: 'object',
  properties: {
    apiVersion: { type: 'string' },
    kind: { type: 'string' },
    metadata: { type: 'object', properties: { name: { type: 'string' } } },
    spec: {
      type: 'object',
      properties: {
        size: { type: 'integer' },
        mode: { type: 'string', default: 'Fast' },
        labels: { type: 'object', additionalProperties: { type: 'string' } },
        unit: { type: 'object', additionalProperties: { type: 'string' }, 'x-kubernetes-map-type': 'atomic' },
        words: { type: 'array', items: { type: 'string' } },
        tags: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
        parts: {
          type: 'array',
          items: item,
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['name', 'side'],
          'x-kubernetes-patch-merge-key': 'name',
          'x-kubernetes-patch-strategy': 'merge',
        },
      },
    },
  },
};

const word = fc.constantFrom('a', 'b', 'c', 'd');
const texts = fc.dictionary(word, word, { maxKeys: 3 });
const part = fc.record({ name: word, weight: fc.nat(3), side: fc.constant('left') }, { requiredKeys: ['name'] });
const spec = fc.record(
  {
    size: fc.nat(3),
    mode: fc.constantFrom('Fast', 'Slow'),
    labels: texts,
    unit: texts,
    words: fc.array(word, { maxLength: 3 }),
    tags: fc.uniqueArray(word, { maxLength: 3 }),
    parts: fc.uniqueArray(part, { selector: ({ name }) => name, maxLength: 4 }),
  },
  { requiredKeys: [] },
);
const object = (fields: unknown): KubeObject => ({
  apiVersion: 'x/v1',
  kind: 'X',
  metadata: { name: 'x' },
  spec: fields,
});
const by = (manager: string, time = '2026-01-01T00:00:00Z') => ({ manager, apiVersion: 'x/v1', time });

describe('server-side apply', () => {
  it('is idempotent', () => {
    fc.assert(
      fc.property(spec, spec, (theirs, ours) => {
        const live = apply(schema, undefined, object(theirs), by('them'), true).object;
        const once = apply(schema, live, object(ours), by('us'), true).object;
        const twice = apply(schema, once, object(ours), by('us', '2027-01-01T00:00:00Z'), false);
        expect(twice).toEqual({ object: once, conflicts: [] });
      }),
      SEED,
    );
  });

  it('gives a single manager the object that it applies, whatever it applied before', () => {
    fc.assert(
      fc.property(spec, spec, (before, after) => {
        const live = apply(schema, undefined, object(before), by('us'), false).object;
        const now = apply(schema, live, object(after), by('us'), false).object;
        const fresh = apply(schema, undefined, object(after), by('us'), false).object;
        expect(withoutEmpty(now)).toEqual(withoutEmpty(fresh));
      }),
      SEED,
    );
  });

  it('reports a conflict exactly where forcing changes a field of another manager', () => {
    fc.assert(
      fc.property(spec, spec, (theirs, ours) => {
        const live = apply(schema, undefined, object(theirs), by('them'), false).object;
        const { conflicts } = apply(schema, live, object(ours), by('us'), false);
        const forced = apply(schema, live, object(ours), by('us'), true).object;
        const again = apply(schema, forced, object(theirs), by('them'), false);
        expect(again.conflicts.length > 0).toBe(conflicts.length > 0);
      }),
      SEED,
    );
  });
});

/** The content of the object without empty lists and maps, which are equivalent to absent ones. */
function withoutEmpty(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (field, inner) => (field === 'managedFields' || isEmpty(inner) ? undefined : inner)),
  );
}
const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0;

describe('patches', () => {
  it('turn one object into another by their difference', () => {
    fc.assert(
      fc.property(spec, spec, (from, to) => deepEqual(mergePatch(from, mergePatchOf(from, to) ?? {}), to)),
      SEED,
    );
  });

  it('turn one list into another by strategic merge', () => {
    const parts = fc.uniqueArray(part, { selector: ({ name }) => name, minLength: 1, maxLength: 4 });
    fc.assert(
      fc.property(parts, parts, (from, to) => {
        const gone = from.filter(({ name }) => !to.some((one) => one.name === name));
        const patch = {
          spec: {
            '$setElementOrder/parts': to.map(({ name }) => ({ name })),
            parts: [
              ...to.map((one) => ({ weight: null, side: null, ...one })),
              ...gone.map(({ name }) => ({ name, $patch: 'delete' })),
            ],
          },
        };
        expect(strategicPatch(schema, { spec: { parts: from } }, patch)).toEqual({ spec: { parts: to } });
      }),
      SEED,
    );
  });
});

describe('defaults and pruning', () => {
  it('are idempotent', () => {
    fc.assert(
      fc.property(spec, fc.dictionary(word, fc.jsonValue({ maxDepth: 1 }), { maxKeys: 2 }), (fields, more) => {
        const { value } = prune(schema, object({ ...fields, ...more }));
        const full = applyDefaults(schema, value);
        expect(prune(schema, full)).toEqual({ value: full, unknown: [] });
        expect(applyDefaults(schema, full)).toBe(full);
      }),
      SEED,
    );
  });
});

describe('sets of fields', () => {
  const paths = fc.array(fc.array(fc.constantFrom('f:a', 'f:b', 'v:"c"', 'k:{"n":1}'), { minLength: 1, maxLength: 3 }));
  const texts = (all: Iterable<Path>): readonly string[] =>
    [...new Set([...all].map((path) => JSON.stringify(path)))].sort();

  it('contain exactly their paths', () => {
    fc.assert(
      fc.property(paths, paths, (a, b) => {
        const [one, other, inB] = [fieldSet(a), fieldSet(b), new Set(texts(b))];
        expect(texts(pathsOf(union(one, other)))).toEqual(texts([...a, ...b]));
        expect(texts(pathsOf(intersection(one, other)))).toEqual(texts(a).filter((path) => inB.has(path)));
        expect(texts(pathsOf(difference(one, other)))).toEqual(texts(a).filter((path) => !inB.has(path)));
      }),
      SEED,
    );
  });

  it('survive a round trip through managedFields', () => {
    fc.assert(
      fc.property(paths, (all) => deepEqual(texts(pathsOf(fromFieldsV1(toFieldsV1(fieldSet(all))))), texts(all))),
      SEED,
    );
  });
});
