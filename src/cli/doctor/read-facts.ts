/** Reads what the checks of `murmur doctor` need. What the user may not read, or the cluster does not have, is noted as such. */
import { KINDS, type Network } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { systemNamespace } from '../../client/cluster/find-kubeconfig.ts';
import { clientKind, listFleets } from '../../client/cluster/list.ts';
import { releaseVersion } from '../../client/folders.ts';
import { parseJson, readBytes } from '../../client/pod/exchange.ts';
import {
  defineKind,
  Forbidden,
  type Kind,
  type KubeObject,
  Lease,
  type ListOptions,
  Namespace,
  Node,
  NotFound,
  Pod,
} from '../../lib/kube/index.ts';
import type { Limit } from '../../operator/index.ts';
import type { Io } from '../io.ts';
import type { Definition, Facts, NetworkPolicy, Read, ResourceQuota, StorageClass } from './facts.ts';
import { COMMANDS, type Permission, partsOf, permissionsOf } from './permissions.ts';
import { gpusOf, specsOf } from './validator-specs.ts';

const kind = <T extends KubeObject>(group: string, name: string, plural: string, namespaced: boolean): Kind<T> =>
  defineKind<T>({ group, version: 'v1', kind: name, plural, namespaced });

const definitions = kind<Definition>(
  'apiextensions.k8s.io',
  'CustomResourceDefinition',
  'customresourcedefinitions',
  false,
);
const policyBindings = kind(
  'admissionregistration.k8s.io',
  'ValidatingAdmissionPolicyBinding',
  'validatingadmissionpolicybindings',
  false,
);
export const storageClasses = kind<StorageClass>('storage.k8s.io', 'StorageClass', 'storageclasses', false);
export const resourceQuotas = kind<ResourceQuota>('', 'ResourceQuota', 'resourcequotas', true);
export const limitRanges = kind<KubeObject & { readonly spec: { readonly limits: readonly Limit[] | null } }>(
  '',
  'LimitRange',
  'limitranges',
  true,
);
export const networkPolicies = kind<NetworkPolicy>('networking.k8s.io', 'NetworkPolicy', 'networkpolicies', true);

const operatorLabels = { 'app.kubernetes.io/name': 'murmuration', 'app.kubernetes.io/component': 'operator' };
const leaseName = 'murmuration-operator';
const MAX_RESPONSE_BYTES = 64 * 1024;

/** @throws KubeError if the API server does not answer, or rejects the credentials */
export async function readFacts(connection: Connection, io: Io): Promise<Facts> {
  const { client, namespace, server, where, embedded } = connection;
  const { signal } = io;
  // This runs first and alone: it shows whether there is a cluster, and other requests would distort the clock comparison.
  const { version, ...clock } = await readVersion(connection, io);
  const list = listOf(connection, signal);
  const { listed, operators } = await readInstalled(connection, signal);
  const operatorNamespaces = new Set('value' in operators ? operators.value.map((pod) => pod.metadata.namespace) : []);
  const claims =
    'value' in listed &&
    specsOf(listed.value).some(({ spec }) => gpusOf(spec).some((gpu) => gpu.resourceClaims !== undefined));
  const [leases, others] = await Promise.all([
    attempt(async () =>
      Promise.all(
        [...operatorNamespaces].map((where = systemNamespace) =>
          client.find(Lease, { namespace: where, name: leaseName }),
        ),
      ).then((found) => found.filter((lease) => lease !== undefined)),
    ),
    awaitAll({
      definitions: list(definitions),
      user: readUser(connection, signal),
      denied: readDenied(connection, signal),
      networks: list(clientKind<Network>(KINDS.Network), { namespace }),
      storageClasses: list(storageClasses),
      nodes: list(Node),
      nodeLeases: list(Lease, { namespace: 'kube-node-lease' }),
      devices: claims ? attempt(() => countDevices(connection, signal)) : Promise.resolve(undefined),
      dnsPods: list(Pod, { namespace: 'kube-system', selector: { labels: { 'k8s-app': 'kube-dns' } } }),
      ownNamespace: attempt(() => client.get(Namespace, { namespace: '', name: namespace }, { signal })),
      quotas: list(resourceQuotas, { namespace }),
      limitRanges: readLimitRanges(list, namespace, listed),
      admission: list(policyBindings, { selector: { labels: { 'app.kubernetes.io/part-of': 'murmuration' } } }),
      policies: list(networkPolicies, { namespace }),
    }),
  ]);
  return {
    release: releaseVersion(),
    isEmbedded: embedded !== undefined,
    server,
    namespace,
    where,
    version,
    ...clock,
    listed,
    operators,
    leases,
    ...others,
  };
}

export const readInstalled = (
  connection: Connection,
  signal: AbortSignal,
): Promise<Pick<Facts, 'listed' | 'operators'>> =>
  awaitAll({
    listed: attempt(() => listFleets(connection.client, connection.namespace, signal)),
    operators: findOperators(listOf(connection, signal)),
  });

function listOf({ client }: Connection, signal: AbortSignal): List {
  return (of, options) => attempt(async () => (await client.list(of, { ...options, signal })).items);
}

/** Notes that something may not be read, or does not exist. Other errors are thrown. */
async function attempt<T>(read: () => Promise<T>): Promise<Read<T>> {
  try {
    return { value: await read() };
  } catch (error) {
    if (error instanceof Forbidden) return { unknown: 'Forbidden' };
    if (error instanceof NotFound) return { unknown: 'NotServed' };
    throw error;
  }
}

/** Waits for all fields of an object. */
async function awaitAll<T extends Readonly<Record<string, Promise<unknown>>>>(
  parts: T,
): Promise<{ readonly [K in keyof T]: Awaited<T[K]> }> {
  const values = await Promise.all(Object.entries(parts).map(async ([name, part]) => [name, await part] as const));
  return Object.fromEntries(values) as { readonly [K in keyof T]: Awaited<T[K]> };
}

type List = <T extends KubeObject>(of: Kind<T>, options?: ListOptions) => Promise<Read<readonly T[]>>;

/** Operators of all namespaces; without permission to list them, those in the operator's default namespace. */
async function findOperators(list: List): Promise<Read<readonly Pod[]>> {
  const selector = { labels: operatorLabels };
  const all = await list(Pod, { selector });
  return 'value' in all ? all : list(Pod, { selector, namespace: systemNamespace });
}

async function readLimitRanges(list: List, namespace: string, listed: Facts['listed']): Promise<Facts['limitRanges']> {
  const ranges = await list(limitRanges, { namespace });
  if ('unknown' in ranges) return ranges;
  const names = ranges.value.map(({ metadata }) => metadata.name);
  if (names.length === 0 || 'unknown' in listed) return { value: { names: [], refused: [] } };
  // Only the operator knows all containers of a pod, and loading it takes a second.
  const { limitFixes } = await import('../../operator/index.ts');
  const limits = ranges.value.flatMap(({ spec }) => spec.limits ?? []);
  const refused = specsOf(listed.value).flatMap(({ of, spec }) => limitFixes(spec, limits).map((fix) => ({ of, fix })));
  return { value: { names, refused } };
}

async function readVersion(
  { client, transport }: Connection,
  { now, signal }: Io,
): Promise<Pick<Facts, 'version' | 'serverNow' | 'serverAheadMs'>> {
  // Opens the connection, which would delay the answer whose time is compared.
  const response = (await client.raw('/version', { signal })) as { readonly gitVersion?: unknown };
  const before = now();
  const { body, date } = await transport.request({
    method: 'GET',
    path: '/version',
    headers: { accept: 'application/json' },
    signal,
    streaming: false,
  });
  const after = now();
  await readBytes(body, MAX_RESPONSE_BYTES);
  // The header has whole seconds. Latency is not skew: the clocks differ only if their intervals do not overlap.
  const at = Date.parse(date ?? '');
  const ahead = at > after ? at - after : Math.min(0, at + 1000 - before);
  return {
    version: typeof response.gitVersion === 'string' ? response.gitVersion : '',
    serverNow: Number.isNaN(at) ? after : at,
    serverAheadMs: Number.isNaN(at) ? undefined : ahead,
  };
}

/** Asks the API server whether the user may do what the commands need. */
async function readDenied(connection: Connection, signal: AbortSignal): Promise<readonly Permission[]> {
  const answers = permissionsOf(COMMANDS).map(async (permission) => {
    const parts = partsOf(permission);
    const [resource, subresource] = parts.resource.split('/');
    const spec = { resourceAttributes: { ...parts, resource, subresource, namespace: connection.namespace } };
    const status = await review(connection, 'authorization.k8s.io', 'SelfSubjectAccessReview', spec, signal);
    return status?.allowed === true ? [] : [permission];
  });
  return (await Promise.all(answers)).flat();
}

const readUser = async (connection: Connection, signal: AbortSignal): Promise<string | undefined> =>
  (await review(connection, 'authentication.k8s.io', 'SelfSubjectReview', undefined, signal))?.userInfo?.username;

interface Review {
  readonly status?: { readonly allowed?: boolean; readonly userInfo?: { readonly username?: string } };
}

async function review(
  { transport }: Connection,
  group: string,
  name: string,
  spec: object | undefined,
  signal: AbortSignal,
): Promise<Review['status']> {
  const { body } = await transport.request({
    method: 'POST',
    path: `/apis/${group}/v1/${name.toLowerCase()}s`,
    headers: { accept: 'application/json', 'content-type': 'application/json' },
    body: JSON.stringify({ apiVersion: `${group}/v1`, kind: name, spec }),
    signal,
    streaming: false,
  });
  return (parseJson(await readBytes(body, MAX_RESPONSE_BYTES)) as Review | undefined)?.status;
}

/** Number of devices that drivers offer, in the version of the group that the cluster prefers. */
async function countDevices({ client }: Connection, signal: AbortSignal): Promise<number> {
  const group = (await client.raw('/apis/resource.k8s.io', { signal })) as {
    readonly preferredVersion?: { readonly groupVersion?: string };
  };
  const path = `/apis/${group.preferredVersion?.groupVersion ?? 'resource.k8s.io/v1'}/resourceslices`;
  const { items = [] } = (await client.raw(path, { signal })) as {
    readonly items?: readonly { readonly spec?: { readonly devices?: readonly unknown[] } }[];
  };
  return items.reduce((sum, { spec }) => sum + (spec?.devices?.length ?? 0), 0);
}
