import { AUTHORITY_RECORD, CHARTER_FILE, RECORD_FIELDS, SIGNER_VARIABLES } from '../../../src/api/index.ts';
import {
  type Client,
  ConfigMap,
  type Existing,
  type KubeObject,
  type Pod,
  Secret,
} from '../../../src/lib/kube/index.ts';
import { type Charter, decodeSignedCharter, openCharter } from '../../../src/network/membership/index.ts';
import { StakeKeyReservation } from '../../../src/operator/kinds.ts';
import { canonical } from '../../../src/operator/reconcile/digest.ts';
import { NAMESPACED } from '../operator-kinds.ts';

/** The objects that the operator creates or changes, by kind and name, without values that differ between runs. */
export type Snapshot = ReadonlyMap<string, unknown>;

/** Reads the objects in both namespaces. */
export async function snapshotOf(client: Client, namespace: string, system: string): Promise<Snapshot> {
  const [reservations, record, secrets, ...lists] = await Promise.all([
    client.list(StakeKeyReservation),
    client.find(ConfigMap, { namespace: system, name: AUTHORITY_RECORD }),
    client.list(Secret, { namespace: system }),
    ...NAMESPACED.map((kind) => client.list<KubeObject>(kind, { namespace })),
  ]);
  const held = reservations.items.filter(({ spec }) => spec.nodeRef.namespace === namespace);
  const objects = lists.flatMap(({ items }) => items).filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt');
  const charters = new Map<string, unknown>();
  for (const object of objects) {
    const said = object.kind === 'ConfigMap' ? await charterIn(object as ConfigMap, namespace, record) : undefined;
    if (said !== undefined) charters.set(object.metadata.name, said);
  }
  const snapshot = new Map(snapshotFrom([...objects, ...held], namespace, system, charters));
  for (const { metadata, data } of secrets.items) snapshot.set(`own Secret ${metadata.name}`, Object.keys(data ?? {}));
  snapshot.set('own record', Object.keys(record?.data ?? {}));
  return snapshot;
}

/** @param charters decoded charters by name */
export function snapshotFrom(
  objects: readonly Existing<KubeObject>[],
  namespace: string,
  system: string,
  charters: ReadonlyMap<string, unknown> = new Map(),
): Snapshot {
  const blur = blurred(namespace, system);
  return new Map(
    objects.map((object) => {
      const said = object.kind === 'ConfigMap' ? charters.get(object.metadata.name) : undefined;
      return [nameOf(object), blur(said ?? normalised(object))];
    }),
  );
}

/** The name of an object. For reservations that of the validator, since their own name is derived from the key. */
const nameOf = (object: KubeObject): string =>
  object.kind === 'StakeKeyReservation'
    ? `StakeKeyReservation of ${(object as StakeKeyReservation).spec.nodeRef.name}`
    : `${object.kind} ${object.metadata.name}`;

/** Summarises a charter: members, models, and the number of holders of each shard. */
async function charterIn(object: ConfigMap, namespace: string, record: ConfigMap | undefined): Promise<unknown> {
  const file = object.binaryData?.[CHARTER_FILE];
  const authority = record?.data?.[RECORD_FIELDS.authority];
  if (file === undefined || authority === undefined) return undefined;
  const network = `${namespace}/${object.metadata.name.replace(/-charter$/, '')}`;
  const charter: Charter = await openCharter(decodeSignedCharter(Buffer.from(file, 'base64')), { authority, network });
  return {
    members: charter.members.map(({ name, role, weight, addresses }) => ({ name, role, weight, addresses })),
    models: charter.models.map(({ name, spec }) => ({ name, spec })),
    // Not the names of holders, since they depend on a hash of the namespace.
    placements: charter.placements.map(({ index, of, holders }) => ({ index, of, holders: holders.length })),
  };
}

/** Fields of Pods, Services and PersistentVolumeClaims. Other tests may create a default StorageClass. */
const CHOSEN_BY_CLUSTER = {
  nodeName: undefined,
  clusterIP: undefined,
  clusterIPs: undefined,
  storageClassName: undefined,
};

/** A pod that is created together with its claim does not name that claim's uid. */
function withoutVolumeUid(spec: Pod['spec']): Pod['spec'] {
  if (spec?.initContainers === undefined) return spec;
  const initContainers = spec.initContainers.map(({ env = [], ...container }) => ({
    ...container,
    env: env.filter(({ name }) => name !== SIGNER_VARIABLES.volume),
  }));
  return { ...spec, initContainers };
}

function normalised({ kind, metadata, ...rest }: Existing<KubeObject>): unknown {
  const { labels, annotations = {}, finalizers, ownerReferences = [], deletionTimestamp } = metadata;
  const { spec, status, data } = rest as { spec?: NonNullable<Pod['spec']>; status?: object; data?: object };
  return {
    labels,
    annotations: Object.keys(annotations).sort(),
    finalizers,
    owners: ownerReferences.map((owner) => `${owner.kind} ${owner.name}`),
    deleting: deletionTimestamp !== undefined,
    // uids and nodes differ between runs.
    spec: kind === 'StakeKeyReservation' ? undefined : { ...withoutVolumeUid(spec), ...CHOSEN_BY_CLUSTER },
    data: data === undefined ? undefined : Object.keys(data),
    // Statuses of built-in kinds are not written by the operator.
    status: (rest as { apiVersion: string }).apiVersion.startsWith('murmuration.dev/')
      ? statusOf(status, metadata.generation)
      : undefined,
  };
}

interface AnyStatus {
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason: string;
    readonly observedGeneration?: number;
  }[];
  readonly observedGeneration?: number;
  readonly holders?: readonly { readonly state: string }[];
  readonly revisions?: readonly { readonly number: number; readonly hash: string }[];
  readonly upgrade?: { readonly to: number };
}

/** Fields that depend on time, on a pod and its node, or on the placement of shards. */
const MOVING = [
  'heartbeat',
  'rest',
  ...[
    'updates',
    'models',
    'chunks',
    'podUid',
    'nodeName',
    'version',
    'servedVersion',
    'servedMetrics',
    'shownVersion',
    'versions',
    'metrics',
    'loss',
    'accuracy',
    'divergence',
    'startedAt',
    'target',
    'sleep',
  ],
];

function statusOf(status: object | undefined, generation?: number): unknown {
  if (status === undefined) return undefined;
  const { conditions = [], observedGeneration, holders, revisions, upgrade, ...rest } = status as AnyStatus;
  return {
    ...Object.fromEntries(Object.entries(rest).filter(([name]) => !MOVING.includes(name))),
    isCurrent: generation === undefined || observedGeneration === generation,
    holders: holders?.map(({ state }) => state),
    // How far an upgrade is depends on time.
    revisions: revisions?.map(({ number, hash }) => `${number} ${hash}`),
    upgradedTo: upgrade?.to,
    conditions: Object.fromEntries(
      conditions.map((one) => [
        one.type,
        `${one.status} ${one.reason}${generation === undefined || one.observedGeneration === generation ? '' : ', of an old generation'}`,
      ]),
    ),
  };
}

/** Replaces values that differ between runs by placeholders: namespaces, keys, hashes. */
const blurred =
  (namespace: string, system: string) =>
  (value: unknown): unknown =>
    JSON.parse(
      canonical(value)
        .replaceAll(namespace, '<namespace>')
        .replaceAll(system, '<system>')
        .replace(/12D3KooW[1-9A-HJ-NP-Za-km-z]{44}/g, '<peer>')
        .replace(/\b0[23][0-9a-f]{64}\b/g, '<stake key>'),
    );

/** Lists the differences between two snapshots, one per line. */
export function differences(expected: Snapshot, found: Snapshot): readonly string[] {
  const names = [...new Set([...expected.keys(), ...found.keys()])].sort();
  return names.flatMap((name) => {
    if (!found.has(name)) return [`${name} is missing`];
    if (!expected.has(name)) return [`${name} is too many`];
    return differing(name, expected.get(name), found.get(name));
  });
}

function differing(where: string, expected: unknown, found: unknown): readonly string[] {
  if (canonical(expected) === canonical(found)) return [];
  if (!isRecord(expected) || !isRecord(found))
    return [`${where}: ${canonical(found)} instead of ${canonical(expected)}`];
  const fields = [...new Set([...Object.keys(expected), ...Object.keys(found)])];
  return fields.flatMap((field) => differing(`${where}.${field}`, expected[field], found[field]));
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
