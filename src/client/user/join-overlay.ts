import type { Logger } from 'pino';
import { type Model, PORTS } from '../../api/index.ts';
import { chooseModel, runningFor } from '../cluster/choose.ts';
import { type Connection, withConnection } from '../cluster/connection.ts';
import type { ClusterOptions } from '../cluster/find-kubeconfig.ts';
import { type Listed, listFleets } from '../cluster/list.ts';
import { failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { VerifiedCharter } from '../pull/read-charter.ts';
import type { UserIdentity } from './identity.ts';
import { startPeer, type UserPeer } from './peer.ts';

/** The model that a user joins, and the authority to trust. */
export interface SessionOptions extends ClusterOptions {
  readonly model: string;
  readonly authority?: string;
}

/** A model, and the objects and pods of its network. */
export interface ModelConnection extends Connection {
  readonly model: Model;
  readonly listed: Listed;
  /** Pods of the network's validators, ready ones first. */
  readonly pods: readonly string[];
}

/** Finds the model and the validators of its network. @throws CommandError */
export const withModel = <T>(
  options: SessionOptions,
  io: ClientIo,
  act: (scope: ModelConnection) => Promise<T>,
): Promise<T> =>
  withConnection(options, io, async (connection) => act(await findModel(connection, options.model, io.signal)));

/** @throws CommandError if there is no such model, or no validator of its network runs */
export async function findModel(connection: Connection, name: string, signal: AbortSignal): Promise<ModelConnection> {
  const listed = await listFleets(connection.client, connection.namespace, signal);
  const model = chooseModel(listed, name, connection);
  return { ...connection, model, listed, pods: runningFor(model, listed, connection).map(({ pod }) => pod) };
}

/** The running peer of a user. */
export interface Session extends UserPeer, AsyncDisposable {
  /** Why connections to pods failed. */
  readonly refusals: () => readonly string[];
}

/** Joins the overlay. Connects to pods through the API server's port-forward. */
export async function openSession(
  { namespace, tunnels, listed, model }: Pick<ModelConnection, 'namespace' | 'tunnels' | 'listed' | 'model'>,
  { signed, authority }: VerifiedCharter,
  identity: UserIdentity,
  log?: Logger,
): Promise<Session> {
  const pods = new Map(listed.nodes.map(({ metadata, status }) => [metadata.name, status?.podName]));
  try {
    const peer = await startPeer({
      network: `${namespace}/${model.spec.network}`,
      identity: identity.key,
      authority: authority.peerId,
      charter: signed,
      log,
      reach: async ({ name }) => {
        const pod = pods.get(name);
        // Other users of this machine can connect to the port too, but the validator's handshake admits members only.
        return pod === undefined ? undefined : `/ip4/127.0.0.1/tcp/${await tunnels.to(pod, PORTS.p2p)}`;
      },
    });
    return { ...peer, refusals: () => tunnels.refusals, [Symbol.asyncDispose]: peer.close };
  } catch (error) {
    throw failed('The connection to the network could not be started.', 'Try again, with --debug for details.', error);
  }
}
