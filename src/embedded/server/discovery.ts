/** Discovery documents, from which clients learn the served kinds. */
import type { Fields } from '../json.ts';
import { apiVersionOf, type Resource } from '../resource.ts';

/** A subresource, such as `status` or `pods/log`. */
export interface Subresource {
  readonly name: string;
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly verbs: readonly string[];
}

const UPDATE_VERBS = ['get', 'patch', 'update'] as const;
const PROXY_VERBS = ['create', 'delete', ...UPDATE_VERBS] as const;

/** Subresources of pods. */
const POD_SUBRESOURCES: readonly Subresource[] = [
  { name: 'binding', group: '', version: 'v1', kind: 'Binding', verbs: ['create'] },
  { name: 'eviction', group: 'policy', version: 'v1', kind: 'Eviction', verbs: ['create'] },
  { name: 'log', group: '', version: 'v1', kind: 'Pod', verbs: ['get'] },
  { name: 'portforward', group: '', version: 'v1', kind: 'PodPortForwardOptions', verbs: ['create', 'get'] },
  { name: 'proxy', group: '', version: 'v1', kind: 'PodProxyOptions', verbs: PROXY_VERBS },
];
const SERVICE_SUBRESOURCES: readonly Subresource[] = [
  { name: 'proxy', group: '', version: 'v1', kind: 'ServiceProxyOptions', verbs: PROXY_VERBS },
];

const SERVICE_ACCOUNT_SUBRESOURCES: readonly Subresource[] = [
  { name: 'token', group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest', verbs: ['create'] },
];

function subresourcesOf({ group, version, kind, plural, hasStatus, scale }: Resource): readonly Subresource[] {
  return [
    ...(hasStatus ? [{ name: 'status', group, version, kind, verbs: UPDATE_VERBS }] : []),
    ...(scale === undefined
      ? []
      : [{ name: 'scale', group: 'autoscaling', version: 'v1', kind: 'Scale', verbs: UPDATE_VERBS }]),
    ...(group === '' && plural === 'pods' ? POD_SUBRESOURCES : []),
    ...(group === '' && plural === 'services' ? SERVICE_SUBRESOURCES : []),
    ...(group === '' && plural === 'serviceaccounts' ? SERVICE_ACCOUNT_SUBRESOURCES : []),
  ];
}

/** Sorts versions: stable before unstable, then newest first: v2, v1, v1beta1, v1alpha1. */
export function compareVersions(a: string, b: string): number {
  const rank = (version: string): readonly number[] => {
    const [, major, stage, minor] = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version) ?? [];
    return [stage === undefined ? 2 : stage === 'beta' ? 1 : 0, Number(major ?? 0), Number(minor ?? 0)];
  };
  const [left, right] = [rank(a), rank(b)];
  for (const [at, value] of left.entries()) if (value !== right[at]) return (right[at] ?? 0) - value;
  return 0;
}

/** Resources by group and version. */
function grouped(all: readonly Resource[]): ReadonlyMap<string, ReadonlyMap<string, readonly Resource[]>> {
  const byVersion = (resources: readonly Resource[]) =>
    new Map([...Map.groupBy(resources, ({ version }) => version)].sort(([a], [b]) => compareVersions(a, b)));
  const groups = Map.groupBy(all, ({ group }) => group);
  return new Map([...groups].map(([group, resources]) => [group, byVersion(resources)]));
}

/** The response to `/api` for clients without aggregated discovery. */
export const coreVersions = (address: string): Fields => ({
  kind: 'APIVersions',
  versions: ['v1'],
  serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress: address }],
});

const groupDocument = (group: string, versions: ReadonlyMap<string, unknown>): Fields => {
  const all = [...versions.keys()].map((version) => ({ groupVersion: `${group}/${version}`, version }));
  return { name: group, versions: all, preferredVersion: all[0] };
};

/** The response to `/apis` for clients without aggregated discovery. */
export const groupList = (all: readonly Resource[]): Fields => ({
  kind: 'APIGroupList',
  apiVersion: 'v1',
  groups: [...grouped(all)]
    .filter(([group]) => group !== '')
    .map(([group, versions]) => groupDocument(group, versions)),
});

/** The response to `/apis/<group>`, undefined if the group does not exist. */
export function oneGroup(all: readonly Resource[], group: string): Fields | undefined {
  const versions = grouped(all).get(group);
  return versions === undefined || group === ''
    ? undefined
    : { kind: 'APIGroup', apiVersion: 'v1', ...groupDocument(group, versions) };
}

/** The response to `/api/v1` and `/apis/<group>/<version>`, undefined if it has no resources. */
export function resourceList(all: readonly Resource[], group: string, version: string): Fields | undefined {
  const here = all.filter((resource) => resource.group === group && resource.version === version);
  if (here.length === 0) return undefined;
  return {
    kind: 'APIResourceList',
    apiVersion: 'v1',
    groupVersion: group === '' ? version : `${group}/${version}`,
    resources: here.flatMap((resource) => [
      {
        name: resource.plural,
        singularName: resource.singular,
        namespaced: resource.namespaced,
        kind: resource.kind,
        verbs: resource.verbs,
        ...(resource.shortNames.length === 0 ? {} : { shortNames: resource.shortNames }),
        ...(resource.categories.length === 0 ? {} : { categories: resource.categories }),
      },
      ...subresourcesOf(resource).map((sub) => ({
        name: `${resource.plural}/${sub.name}`,
        singularName: '',
        namespaced: resource.namespaced,
        ...(apiVersionOf(sub) === apiVersionOf(resource) ? {} : { group: sub.group, version: sub.version }),
        kind: sub.kind,
        verbs: sub.verbs,
      })),
    ]),
  };
}

/** Aggregated discovery: all groups below `/api` or `/apis` in one document. */
export function aggregated(all: readonly Resource[], root: 'api' | 'apis'): Fields {
  const groups = [...grouped(all)].filter(([group]) => (group === '') === (root === 'api'));
  return {
    kind: 'APIGroupDiscoveryList',
    apiVersion: 'apidiscovery.k8s.io/v2',
    metadata: {},
    items: groups.map(([group, versions]) => ({
      metadata: group === '' ? {} : { name: group },
      versions: [...versions].map(([version, resources]) => ({
        version,
        freshness: 'Current',
        resources: resources.map((resource) => ({
          resource: resource.plural,
          responseKind: { group, version, kind: resource.kind },
          scope: resource.namespaced ? 'Namespaced' : 'Cluster',
          singularResource: resource.singular,
          verbs: resource.verbs,
          ...(resource.shortNames.length === 0 ? {} : { shortNames: resource.shortNames }),
          ...(resource.categories.length === 0 ? {} : { categories: resource.categories }),
          subresources: subresourcesOf(resource).map((sub) => ({
            subresource: sub.name,
            responseKind: { group: sub.group, version: sub.version, kind: sub.kind },
            verbs: sub.verbs,
          })),
        })),
      })),
    })),
  };
}
