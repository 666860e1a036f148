import { describe, expect, test } from 'vitest';
import { isAfter, ModelSpec, readSpec, unknownFields, WrittenSpec } from '../../../src/api/index.ts';
import { FIELDS, type Field } from '../../../src/api/model/fields.ts';
import { type JsonSchema, structuralSchema } from '../../../src/api/structural.ts';
import { descriptionOf } from '../../../src/ml/learning/model/description.ts';

const fieldsIn = ({ properties = {} }: JsonSchema, parent = ''): (readonly [string, JsonSchema])[] =>
  Object.entries(properties).flatMap(([name, field]) => {
    const schema = field.items ?? field;
    return [[`${parent}${name}`, schema] as const, ...fieldsIn(schema, `${parent}${name}.`)];
  });
const schemas = new Map([WrittenSpec, ModelSpec].flatMap((spec) => fieldsIn(structuralSchema(spec))));
const pathsWhere = (is: (field: Field) => boolean) => [...FIELDS.values()].filter(is).map(({ path }) => path);

describe('the table in src/api/model/fields.ts', () => {
  test('has exactly the fields of the written and the complete spec', () => {
    expect([...FIELDS.keys()].sort()).toEqual([...schemas.keys()].sort());
  });

  test('has `fields` for each object that drops unknown ones', () => {
    const isClosed = ({ path }: Field) =>
      schemas.get(path)?.properties !== undefined && !schemas.get(path)?.['x-kubernetes-preserve-unknown-fields'];
    expect(pathsWhere(({ fields }) => fields !== undefined)).toEqual(pathsWhere(isClosed));
  });

  test('has parents before their fields', () => {
    const paths = [...FIELDS.keys()];
    expect(pathsWhere(({ path, parent }) => paths.indexOf(parent) > paths.indexOf(path))).toEqual([]);
  });

  test.each([
    ['secret', /secretRef$/i],
    ['volume', /(claim|configMap)$/i],
    ['url', /url$/i],
  ])('marks each field that names a %s', (kind, name) => {
    expect(pathsWhere(({ path, access }) => name.test(path) && access !== kind)).toEqual([]);
  });

  test('lets no agreement or job name an object of the cluster', () => {
    expect(pathsWhere(({ access = 'url', sharing }) => access !== 'url' && sharing === 'agreed')).toEqual([]);
  });

  test('hashes no new field that earlier releases ignore, since their digests would differ', () => {
    const isHashed = ({ views }: Field) => views.some((view) => view !== 'evidence');
    expect(pathsWhere((one) => isAfter(one.since, '0.3.0') && one.olderReaders === 'ignore' && isHashed(one))).toEqual(
      [],
    );
  });
});

describe('a spec of a newer release', () => {
  const data = { source: { builtin: 'digits' } };

  test.each([
    ['later', { later: 1 }],
    ['data.label', { 'data.label': 'y' }],
    ['data.source.later', { data: { source: { later: { bucket: 'b' } } } }],
    ['learning.audit.later', { learning: { audit: { later: 1 } } }],
    ['architecture.layers.0.later', { architecture: { layers: [{ class_name: 'Dense', later: 1 }] } }],
  ])('is not read without %s', (path, more) => {
    expect(readSpec({ data, ...more })).toEqual({ problem: `${path} is unknown to this release` });
  });

  test('is not read with an unknown value', () => {
    expect(readSpec({ data, learning: { strategy: 'later' } }, []).problem).toMatch(/^learning.strategy is not valid/);
  });

  test('is read without a field only if nothing in that field is required', () => {
    const spec = { data, later: { one: 1 } };
    expect(readSpec(spec, ['laterStill', 'data']).spec).toMatchObject({ data });
    expect(readSpec(spec, ['later.one']).problem).toMatch(/^later is unknown/);
  });

  test('can have anything in the configuration of a layer', () => {
    expect(unknownFields({ architecture: { layers: [{ class_name: 'Dense', config: { later: 1 } }] } })).toEqual([]);
  });

  test('is not read from the description of a version', () => {
    const description = {
      task: 'classification',
      classes: 2,
      columns: 1,
      scaling: { factor: 1 },
      architecture: { later: 1 },
    };
    expect(() => descriptionOf({ v: 2, description })).toThrow('architecture.later needs a newer release');
  });
});
