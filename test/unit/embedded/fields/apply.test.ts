import { describe, expect, it } from 'vitest';
import { apply, applyConflict, updateManagedFields } from '../../../../src/embedded/fields/index.ts';
import type { KubeObject } from '../../../../src/embedded/json.ts';
import { kubernetesResources } from '../../../../src/embedded/kinds/index.ts';
import type { Schema } from '../../../../src/embedded/resource.ts';

const schemaOf = (kind: string): Schema => {
  const found = kubernetesResources().find((one) => one.kind === kind);
  if (found === undefined) throw new Error(`no ${kind}`);
  return found.schema;
};
const configMap = (data: Readonly<Record<string, string>>, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'map', ...metadata },
  data,
});
const by = (manager: string, time = '2026-01-01T00:00:00Z') => ({ manager, apiVersion: 'v1', time });
const schema = schemaOf('ConfigMap');

describe('server-side apply', () => {
  const one = apply(schema, undefined, configMap({ a: '1', b: '1' }), by('one'), false).object;

  it('records which manager owns which fields', () => {
    expect(one.metadata.managedFields).toEqual([
      {
        manager: 'one',
        operation: 'Apply',
        apiVersion: 'v1',
        time: '2026-01-01T00:00:00Z',
        fieldsType: 'FieldsV1',
        fieldsV1: { 'f:data': { 'f:a': {}, 'f:b': {} } },
      },
    ]);
  });

  it('refuses to change fields of another manager, unless forced', () => {
    const { conflicts } = apply(schema, one, configMap({ a: '2' }), by('two'), false);
    expect(applyConflict(conflicts).status).toEqual({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      message: 'Apply failed with 1 conflict: conflict with "one": .data.a',
      reason: 'Conflict',
      details: { causes: [{ reason: 'FieldManagerConflict', message: 'conflict with "one"', field: '.data.a' }] },
      code: 409,
    });
    const forced = apply(schema, one, configMap({ a: '2' }), by('two'), true);
    expect(forced).toMatchObject({ conflicts: [], object: { data: { a: '2', b: '1' } } });
    expect(forced.object.metadata.managedFields?.map(({ manager, fieldsV1 }) => [manager, fieldsV1])).toEqual([
      ['one', { 'f:data': { 'f:b': {} } }],
      ['two', { 'f:data': { 'f:a': {} } }],
    ]);
  });

  it('shares equal values, and removes one when its last owner drops it', () => {
    const both = apply(schema, one, configMap({ a: '1' }), by('two'), false).object;
    const left = apply(schema, both, configMap({ b: '1' }), by('one'), false).object;
    expect(left.data).toEqual({ a: '1', b: '1' });
    expect(apply(schema, left, configMap({}), by('two'), false).object.data).toEqual({ b: '1' });
  });

  it('records the manager of an update', () => {
    const after = configMap({ a: '3', b: '1' });
    const updated = {
      ...after,
      metadata: { ...after.metadata, managedFields: updateManagedFields(schema, one, after, by('kubectl-edit')) },
    };
    const { conflicts } = apply(schema, updated, configMap({ a: '1', b: '1' }), by('one'), false);
    expect(conflicts.map(({ message, field }) => `${message}: ${field}`)).toEqual([
      'conflict with "kubectl-edit" using v1: .data.a',
    ]);
  });

  it('takes over from a client-side apply of kubectl', () => {
    const last = `${JSON.stringify(configMap({ a: '1' }))}\n`;
    const first = configMap({ a: '1' }, { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': last } });
    const managedFields = updateManagedFields(schema, undefined, first, by('kubectl-client-side-apply'));
    const live = { ...first, metadata: { ...first.metadata, managedFields } };
    const { conflicts, object } = apply(schema, live, configMap({ a: '2' }), by('kubectl'), false);
    expect(conflicts).toEqual([]);
    expect(object.data).toEqual({ a: '2' });
    expect(object.metadata.annotations?.['kubectl.kubernetes.io/last-applied-configuration']).toContain('"a":"2"');
    expect(apply(schema, live, configMap({ a: '2' }), by('other'), false).conflicts).toHaveLength(1);
  });
});

describe('lists', () => {
  const port = (port: number, name: string, protocol?: string): object => ({
    port,
    name,
    ...(protocol && { protocol }),
  });
  const service = (...ports: readonly object[]): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'service' },
    spec: { ports },
  });

  it('merge by all their keys, of which some have defaults', () => {
    const ports = schemaOf('Service');
    const one = apply(ports, undefined, service(port(53, 'dns', 'UDP'), port(80, 'web')), by('one'), false).object;
    const two = apply(ports, one, service(port(53, 'dns-tcp'), port(80, 'web', 'TCP')), by('two'), false);
    expect(two.conflicts).toEqual([]);
    expect(two.object.spec).toEqual({
      ports: [port(53, 'dns', 'UDP'), port(53, 'dns-tcp'), port(80, 'web', 'TCP')],
    });
    const item = { '.': {}, 'f:name': {}, 'f:port': {} };
    expect(two.object.metadata.managedFields?.[1]?.fieldsV1).toEqual({
      'f:spec': {
        'f:ports': {
          'k:{"port":53,"protocol":"TCP"}': item,
          'k:{"port":80,"protocol":"TCP"}': { ...item, 'f:protocol': {} },
        },
      },
    });
  });
});
