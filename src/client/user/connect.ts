/** Connects a program to a network as a user, with an invitation or with a kubeconfig. */
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../ml/user-protocol/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { acceptInvitation, parseInvitation } from './invitation.ts';
import type { UserPeer } from './peer.ts';

/** Connects with an invitation from `murmur user invite`. Needs no access to the cluster. */
export interface WithInvitation {
  /** Content of the invitation file. */
  readonly invitation: string;
}

/** Connects with access to the cluster, see docs/guides/users.md. Defaults are those of `murmur user join`. */
export interface WithKubeconfig {
  /** Name of the Model. */
  readonly model: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: string;
  /** File of the user's key, created if missing. */
  readonly identity?: string;
  /** Name of the user in the cluster. */
  readonly name?: string;
  /** Length of the membership, milliseconds. */
  readonly forMilliseconds?: number;
  /** Peer id of the expected signer of the charter. */
  readonly authority?: string;
}

/** A connection to a network, to be passed on: `User.open({ ...connected, ... })`. */
export interface Connected extends UserPeer, AsyncDisposable {
  /** Name of the Model. */
  readonly model: string;
  /** End of the membership. */
  readonly until: Date;
}

const DAY_MS = 86_400_000;

/**
 * Joins a network as a user. The caller closes the connection.
 * @param signal aborts connecting, and later requests of the connection
 * @throws UserError with the reason and the fix
 */
export async function connect(
  way: WithInvitation | WithKubeconfig,
  signal: AbortSignal = new AbortController().signal,
): Promise<Connected> {
  if (!('invitation' in way)) return fromCluster(way, signal);
  const invitation = parseInvitation(way.invitation);
  const peer = await acceptInvitation(invitation);
  return connected(peer, invitation, peer.close);
}

const connected = (
  { overlay, network, reach }: UserPeer,
  { model, until }: Pick<Connected, 'model' | 'until'>,
  close: () => Promise<void>,
): Connected => ({ overlay, network, reach, model, until, close, [Symbol.asyncDispose]: close });

async function fromCluster(way: WithKubeconfig, signal: AbortSignal): Promise<Connected> {
  // Imported here, since connecting with an invitation does not need the Kubernetes client.
  const [
    { loadKubeConfig, namespaceOf },
    cluster,
    { findModel, openSession },
    { admit, checkName },
    { identityFile },
    errors,
  ] = await Promise.all([
    import('../cluster/find-kubeconfig.ts'),
    import('../cluster/connection.ts'),
    import('./join-overlay.ts'),
    import('./admission.ts'),
    import('./identity.ts'),
    import('../errors.ts'),
  ]);
  const { model, name = 'user', forMilliseconds = DAY_MS, authority } = way;
  const io = {
    env: process.env,
    folder: process.cwd(),
    note: () => undefined,
    now: Date.now,
    wait: (milliseconds: number, until: AbortSignal) => sleep(milliseconds, undefined, { signal: until }),
    signal,
  };
  let connection: Connection | undefined;
  try {
    checkName(name);
    const config = await loadKubeConfig(way, io);
    connection = cluster.connect(config, namespaceOf(config, way), signal);
    const { close } = connection;
    const scope = await findModel(connection, model, signal);
    const membership = { name, for: forMilliseconds, authority };
    const admission = await admit(scope, identityFile(way.identity, io), membership, io);
    const session = await openSession(scope, admission.trusted, admission.identity);
    return connected(session, { model, until: new Date(admission.entry.until) }, async () => {
      await session.close();
      await close();
    });
  } catch (error) {
    await connection?.close();
    signal.throwIfAborted();
    const converted = connection === undefined ? error : cluster.toCommandError(error, connection);
    const fix = converted instanceof errors.CommandError && converted.fix !== undefined ? ` ${converted.fix}` : '';
    throw new UserError('cluster', `${errors.reasonOf(converted)}${fix}`, { cause: error });
  }
}
