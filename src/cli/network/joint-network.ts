/** A Network in the cluster, with the operator's record of its agreements. */
import {
  AGREEMENTS_FILE,
  agreementsName,
  isJointNetwork,
  type JointSpec,
  KINDS,
  type Network,
  unattendedStateOf,
} from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { clientKind, listedKinds } from '../../client/cluster/list.ts';
import { WaitNotes } from '../../client/cluster/wait-notes.ts';
import { failed, timedOut, usageError } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import { ConfigMap, type Existing, NotFound, retryOnConflict } from '../../lib/kube/index.ts';
import {
  type Agreement,
  type Card,
  decodeAgreements,
  mergeAgreements,
  modelsInTheWay,
  printable,
  type SignedAgreement,
} from '../../network/joint/index.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';

export const NetworkKind = clientKind<Network>(KINDS.Network);
const POLL_MS = 500;

/** Flags of the commands that use a Network. */
export interface NetworkFlags extends ClusterFlags, OutputFlags {
  readonly network?: string | undefined;
}

export interface JointNetwork {
  readonly name: string;
  readonly object: Existing<Network> & { readonly spec: JointSpec };
  /** With verified signatures. */
  readonly record: readonly SignedAgreement[];
}

export async function listNetworks({ client, namespace }: Connection): Promise<readonly Existing<Network>[]> {
  try {
    return (await client.list(NetworkKind, { namespace })).items;
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    throw failed('This cluster does not know the kind Network.', 'Install or upgrade the operator, with its CRDs.');
  }
}

/** The Network with a name; without one, that which is called `preferred`, or the only one. @throws CommandError */
export async function readNetwork(
  connection: Connection,
  name: string | undefined,
  preferred?: string,
): Promise<JointNetwork> {
  const { client, namespace, where } = connection;
  const listed = await listNetworks(connection);
  const all = listed.filter(isJointNetwork);
  const single = listed.find((one) => !isJointNetwork(one) && one.metadata.name === (name ?? one.metadata.name));
  if (single !== undefined && (name !== undefined || all.length === 0)) {
    throw failed(
      `Network ${single.metadata.name} has one owner, so it has no agreements.`,
      `To see its chain: kubectl describe net ${single.metadata.name} ${where}`,
    );
  }
  const only = name === undefined && all.length === 1 ? all[0] : undefined;
  const object = all.find(({ metadata }) => metadata.name === (name ?? preferred)) ?? only;
  if (object === undefined && name === undefined && all.length > 1) {
    const names = all.map(({ metadata }) => metadata.name).join(', ');
    throw usageError(`Namespace ${namespace} has several Networks: ${names}.`, 'Choose one with --network.');
  }
  if (object === undefined) {
    throw failed(
      `Namespace ${namespace} has no Network${name === undefined ? '' : ` ${name}`}.`,
      `Create it: murmur network init ${name ?? 'NETWORK'} --owner NAME ${where}`,
    );
  }
  const stored = await client.find(ConfigMap, { namespace, name: agreementsName(object.metadata.name) });
  // That of a deleted Network with the same name may still be there.
  const isStale = stored?.metadata.ownerReferences?.some(({ uid }) => uid !== object.metadata.uid);
  const text = isStale ? '' : (stored?.data?.[AGREEMENTS_FILE] ?? '');
  return { name: object.metadata.name, object, record: await mergeAgreements(decodeAgreements(text)) };
}

/** What the conditions of a Network say is wrong. Pending agreements are shown apart. */
export const problemsOf = ({ status }: Network): string[] => [
  ...new Set(
    (status?.conditions ?? [])
      .filter((one) => one.status === 'False' && one.type !== 'Settled' && one.message !== '')
      .map((one) => printable(one.message)),
  ),
];

/** Our authority: that of our card, or, while a seat is missing, the one that an agreement has under our name. */
export function authorityOf({ name, object }: JointNetwork, current: Agreement | undefined): string {
  const card: Card | undefined =
    object.status?.card ?? current?.owners.find(({ owner }) => owner === object.spec.owner);
  if (card !== undefined) return card.authority;
  throw failed(
    `Network ${name} has no card yet. ${problemsOf(object).join(' ')}`.trim(),
    'Check that the operator is running.',
  );
}

/** Changes fields of the spec, without losing what others write at the same time. */
export async function changeSpec(
  { client, namespace }: Connection,
  name: string,
  change: (spec: Network['spec']) => object,
): Promise<void> {
  const key = { namespace, name };
  await retryOnConflict(async () => {
    const { metadata, spec } = await client.get(NetworkKind, key);
    const options = { fieldManager: 'murmur', resourceVersion: metadata.resourceVersion };
    await client.patch(NetworkKind, key, { spec: change(spec) }, options);
  });
}

export interface WaitOptions<T> {
  /** Completes "The operator has not ...". */
  readonly what: string;
  /** Milliseconds. */
  readonly timeout: number;
  /** The result, once there is one. */
  readonly result: (network: JointNetwork) => T | undefined | Promise<T | undefined>;
}

/** Waits for the operator. @throws CommandError */
export async function waitFor<T>(connection: Connection, name: string, options: WaitOptions<T>, io: Io): Promise<T> {
  const end = io.now() + options.timeout;
  const notes = new WaitNotes(io);
  for (;;) {
    const network = await readNetwork(connection, name);
    const result = await options.result(network);
    if (result !== undefined) return result;
    notes.see(unattendedStateOf([network.object], connection.client.serverTime(io.now())));
    if (io.now() >= end) {
      throw timedOut(
        [
          `The operator has not ${options.what} after ${duration(options.timeout)}.`,
          ...problemsOf(network.object),
        ].join('\n'),
        `It keeps trying. To see how far it is: murmur network status ${name} ${connection.where}`,
      );
    }
    await io.wait(POLL_MS, io.signal);
  }
}

/** Whether the status is about the present spec. */
export const isObserved = ({ metadata, status }: Network): boolean =>
  (status?.observedGeneration ?? -1) >= (metadata.generation ?? 0);

/** @throws CommandError if Models are in the way of the agreement */
export async function checkNoOtherModels(
  connection: Connection,
  name: string,
  agreement: Pick<Agreement, 'models'>,
): Promise<void> {
  const { items } = await connection.client.list(listedKinds.models, { namespace: connection.namespace });
  const others = modelsInTheWay(agreement, name, items).map((model) => model.name);
  if (others.length === 0) return;
  throw failed(
    `A joint network has only the models of its agreement, which the operator creates. These Models are in the way: ${others.join(', ')}.`,
    `Save what you need with \`murmur pull\`, and delete them: kubectl delete model ${others.join(' ')} -n ${connection.namespace}`,
  );
}
