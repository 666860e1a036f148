import type { KubeObject } from '../../../../src/embedded/json.ts';
import type { Resource, Schema } from '../../../../src/embedded/resource.ts';
import { isRecord } from '../../../../src/lib/base/index.ts';

const any: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const metadata: Schema = {
  type: 'object',
  properties: {
    labels: { type: 'object', additionalProperties: { type: 'string' } },
    annotations: { type: 'object', additionalProperties: { type: 'string' } },
    finalizers: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
    ownerReferences: {
      type: 'array',
      items: any,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['uid'],
    },
  },
  'x-kubernetes-preserve-unknown-fields': true,
};

/** A kind with a few fields, for tests of the store. */
export function kind(plural: string, name: string, more: Partial<Resource> = {}, fields: Schema['properties'] = {}) {
  return {
    group: '',
    version: 'v1',
    kind: name,
    plural,
    singular: name.toLowerCase(),
    shortNames: [],
    categories: [],
    namespaced: true,
    verbs: ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'],
    schema: {
      type: 'object',
      properties: { apiVersion: { type: 'string' }, kind: { type: 'string' }, metadata, ...fields },
    },
    columns: [],
    hasStatus: false,
    ...more,
  } as const satisfies Resource;
}

export const namespaces: Resource = kind(
  'namespaces',
  'Namespace',
  {
    namespaced: false,
    hasStatus: true,
    complete: (object) => ({ status: { phase: 'Active' }, ...object }),
  },
  { spec: any, status: any },
);
export const configMaps: Resource = kind(
  'configmaps',
  'ConfigMap',
  {},
  { data: { type: 'object', additionalProperties: { type: 'string' } } },
);
export const pods: Resource = kind(
  'pods',
  'Pod',
  { hasStatus: true, selectable: ['spec.nodeName', 'status.phase'] },
  { spec: any, status: any },
);
export const definitions: Resource = kind(
  'customresourcedefinitions',
  'CustomResourceDefinition',
  { group: 'apiextensions.k8s.io', namespaced: false, hasStatus: true },
  { spec: any, status: any },
);

export const builtIn: readonly Resource[] = [namespaces, configMaps, pods, definitions];

/** A definition of gadgets, which have a size and can be scaled. */
export const gadgetDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'gadgets.kube.test' },
  spec: {
    group: 'kube.test',
    scope: 'Namespaced',
    names: { plural: 'gadgets', singular: 'gadget', kind: 'Gadget' },
    versions: [{ name: 'v1', served: true, storage: true }],
  },
} satisfies KubeObject;

/** Every CRD defines gadgets. */
export const resourcesOf = ({ spec }: KubeObject): readonly Resource[] => {
  if (!isRecord(spec)) return [];
  const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
  const replicas: Schema = { type: 'integer', minimum: 0, default: 1 };
  const spec_: Schema = { type: 'object', properties: { replicas, size: { type: 'integer', maximum: 1000 } } };
  return [kind('gadgets', 'Gadget', { group: 'kube.test', hasStatus: true, scale }, { spec: spec_, status: any })];
};
