/** The connection of a command to its cluster, and messages for the errors of the API server. */

import { systemClock } from '../../lib/base/index.ts';
import {
  Client,
  ConnectionFailed,
  CredentialsUnavailable,
  DeadlineExceeded,
  Forbidden,
  HttpTransport,
  Invalid,
  NotFound,
  proxyText,
  type Transport,
  Unauthorized,
} from '../../lib/kube/index.ts';
import { CommandError, failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { ForwardFallback } from '../pod/forward-fallback.ts';
import { Tunnels } from '../pod/tunnels.ts';
import { withApiKeys } from '../pod/with-api-keys.ts';
import { given, quoted } from '../repeated-flags.ts';
import { apiKeyOf } from './api-key.ts';
import { type ClusterOptions, embeddedName, loadKubeConfig, nameFlag, namespaceOf } from './find-kubeconfig.ts';
import { listedKinds } from './list.ts';
import type { ResolvedConfig } from './resolve-config.ts';

/** What commands need to talk to a cluster. */
export interface Connection {
  readonly client: Client;
  readonly transport: Transport;
  /** Port-forwards to pods of `namespace`. */
  readonly tunnels: Tunnels;
  /** URL of the API server. */
  readonly server: string;
  /** Address of the proxy through which it is reached, without credentials. */
  readonly proxy?: string | undefined;
  /** Name of the cluster if it is an embedded one, else undefined. */
  readonly embedded?: string | undefined;
  readonly namespace: string;
  /** Flags that select this cluster and namespace, for commands that are printed as advice. */
  readonly where: string;
  close(): Promise<void>;
}

/** Connects to the cluster that options and environment select, runs `act`, and closes the connection. */
export async function withConnection<T>(
  options: ClusterOptions,
  io: ClientIo,
  act: (connection: Connection) => Promise<T>,
): Promise<T> {
  const config = await loadKubeConfig(options, io);
  // Before any time limit of the command starts, and before it draws on the terminal.
  await config.signIn(io.signal);
  const namespace = namespaceOf(config, options);
  const connection = connect(config, namespace, io.signal);
  const transport = withApiKeys(connection.transport, namespace, async (name) => {
    const model = await connection.client.find(listedKinds.models, { namespace, name });
    return model && apiKeyOf(model, undefined, connection, io);
  });
  return useConnection({ ...connection, transport, where: whereText(options, namespace) }, act);
}

/** Runs `act`, explains the errors of the API server, and closes the connection. */
export async function useConnection<T>(
  connection: Connection,
  act: (connection: Connection) => Promise<T>,
): Promise<T> {
  try {
    return await act(connection);
  } catch (error) {
    throw toCommandError(error, connection);
  } finally {
    await connection.close();
  }
}

/** Opens a connection for a kubeconfig. The caller closes it. */
export function connect(config: ResolvedConfig, namespace: string, signal: AbortSignal): Connection {
  const direct = new HttpTransport({ config, clock: systemClock });
  const client = new Client({
    transport: direct,
    userAgent: 'murmur',
    attempts: 3,
    signal,
    signIn: () => config.signIn(signal),
  });
  const tunnels = new Tunnels(config, namespace);
  const transport = new ForwardFallback({ transport: direct, tunnels, namespace, clock: systemClock });
  const close = async (): Promise<void> => {
    await tunnels.close();
    await transport.close();
  };
  const { server, proxyUrl } = config.getCurrentCluster();
  const proxy = proxyUrl === undefined ? undefined : proxyText(new URL(proxyUrl));
  const embedded = embeddedName(config.getCurrentContext());
  return { client, transport, tunnels, server, proxy, embedded, namespace, where: whereText({}, namespace), close };
}

/** Turns errors of the API server into messages with a fix. Returns other errors unchanged. */
export function toCommandError(
  error: unknown,
  { server, proxy, embedded }: Pick<Connection, 'server' | 'proxy' | 'embedded'>,
): unknown {
  if (error instanceof CredentialsUnavailable) {
    if (error.cause instanceof CommandError) return error.cause;
    return failed(
      `There are no credentials for the API server ${server}.`,
      'Sign in, and run the command again.',
      error,
    );
  }
  if ((error instanceof ConnectionFailed || error instanceof DeadlineExceeded) && proxy !== undefined) {
    return failed(
      `The API server ${server} does not answer through the proxy ${proxy}.`,
      'Check the proxy, which comes from proxy-url in the kubeconfig, or else from HTTPS_PROXY or HTTP_PROXY. NO_PROXY lists the servers that these variables do not apply to.',
      error,
    );
  }
  if (error instanceof ConnectionFailed && embedded !== undefined) {
    return failed(
      `The embedded cluster "${embedded}" is not running. Its process has ended, or the machine was restarted.`,
      `Start it again, with all its data: murmur up --no-manifest${nameFlag(embedded)}`,
      error,
    );
  }
  if (error instanceof ConnectionFailed || error instanceof DeadlineExceeded) {
    return failed(
      `The API server ${server} does not answer.`,
      'Check that the cluster is running (`murmur up` starts one), and that --context and KUBECONFIG select the right one.',
      error,
    );
  }
  if (error instanceof Unauthorized) {
    return failed(
      `The API server ${server} rejected your credentials.`,
      'Renew the credentials of this context.',
      error,
    );
  }
  if (error instanceof Forbidden) {
    return failed(
      'You do not have permission to do this in this cluster.',
      'Ask an administrator for the permission named in the message.',
      error,
    );
  }
  if (error instanceof Invalid) {
    const causes = error.status?.details?.causes ?? [];
    const why = causes.map(({ field, message }) => `${field ?? 'object'}: ${message ?? 'is invalid'}`).join('\n  ');
    return failed(
      `The API server refused to ${error.attempt}:\n  ${why === '' ? (error.status?.message ?? error.message) : why}`,
      'Correct these fields and run the command again.',
    );
  }
  if (error instanceof NotFound && /^list (model|validator)/.test(error.message)) {
    return failed(
      `Murmuration is not installed in the cluster ${server}: its custom resources are missing.`,
      'Install the operator: `murmur up`, or helm install murmuration charts/murmuration.',
    );
  }
  return error;
}

/** `-n vision --context prod`. kubectl takes the same flags. */
export const whereText = ({ kubeconfig, context }: ClusterOptions, namespace: string): string =>
  ['-n', quoted(namespace), ...given('--kubeconfig', kubeconfig), ...given('--context', context)].join(' ');

/** Undefined if the user may not read what was asked for. */
export async function unlessForbidden<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof Forbidden) return undefined;
    throw error;
  }
}
