/** Finds the kubeconfig from the options, then $KUBECONFIG, then the cluster of `murmur up`, then ~/.kube/config. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { failed, usageError } from '../errors.ts';
import { cacheFolder } from '../folders.ts';
import type { ClientIo } from '../io.ts';
import type { PluginIo } from './exec-plugin.ts';
import { podContext, readContext } from './read-kubeconfig.ts';
import { type ResolvedConfig, resolveConfig } from './resolve-config.ts';

/** Selects a cluster and a namespace, as for kubectl. */
export interface ClusterOptions {
  readonly namespace?: string;
  readonly kubeconfig?: string;
  readonly context?: string;
}

const SERVICE_ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';
const SERVICE_ACCOUNT_TOKEN = join(SERVICE_ACCOUNT_FOLDER, 'token');

/** Name of the cluster that `murmur up` creates without `--name`. */
export const DEFAULT_NAME = 'murmuration';

/** What a suggested command needs at its end to mean this cluster. */
export const nameFlag = (name: string): string => (name === DEFAULT_NAME ? '' : ` --name ${name}`);

/** Path of the kubeconfig that `murmur up` writes for a cluster, embedded or kind. */
export const kubeconfigOf = (name: string, env: ClientIo['env']): string =>
  join(cacheFolder(env), `kubeconfig-${name}`);

/** Reads the kubeconfig that applies. Never falls back to a default address such as localhost:8080. */
export async function loadKubeConfig(options: ClusterOptions, io: PluginIo): Promise<ResolvedConfig> {
  const files = candidates(options, io);
  if (files.length === 0 && !existsSync(SERVICE_ACCOUNT_TOKEN)) throw noCluster();
  return resolveConfig(
    files.length === 0
      ? podContext(io.env, SERVICE_ACCOUNT_FOLDER, options.context)
      : readContext(files, options.context),
    io,
  );
}

/** Whether there is a cluster to talk to without flags. */
export const hasKubeConfig = (io: Pick<ClientIo, 'env' | 'folder'>): boolean =>
  candidates({}, io).length > 0 || existsSync(SERVICE_ACCOUNT_TOKEN);

/** The namespace given with --namespace, else that of the context, else `default`. */
export const namespaceOf = (config: ResolvedConfig, options: ClusterOptions): string =>
  options.namespace ?? config.namespace ?? 'default';

function candidates(options: ClusterOptions, { env, folder }: Pick<ClientIo, 'env' | 'folder'>): readonly string[] {
  if (options.kubeconfig !== undefined) {
    const file = resolve(folder, options.kubeconfig);
    if (!existsSync(file))
      throw usageError(`The kubeconfig ${file} does not exist.`, 'Check the path given to --kubeconfig.');
    return [file];
  }
  const named = (env.KUBECONFIG ?? '').split(delimiter).filter((file) => file !== '');
  if (named.length > 0) {
    const present = named.map((file) => resolve(folder, file)).filter((file) => existsSync(file));
    if (present.length > 0) return present;
    throw failed(`KUBECONFIG is set to ${named.join(', ')}, which does not exist.`, 'Correct KUBECONFIG, or unset it.');
  }
  if (existsSync(SERVICE_ACCOUNT_TOKEN)) return [];
  const own = kubeconfigOf(DEFAULT_NAME, env);
  const usual = join(env.HOME ?? homedir(), '.kube', 'config');
  // A context given by name is looked up where kubectl looks first.
  const order = options.context === undefined && env.CLUSTER !== 'current' ? [own, usual] : [usual, own];
  return order.filter((file) => existsSync(file)).slice(0, 1);
}

const noCluster = () =>
  failed(
    'No kubeconfig was found, so there is no cluster to talk to.',
    'Create a cluster with `murmur up`, or set --kubeconfig or KUBECONFIG.',
  );

/** Name of the context in the kubeconfig of an embedded cluster. */
export const contextOf = (name: string): string => `embedded-${name}`;

/** Name of the embedded cluster that a context belongs to, undefined for other clusters. */
export const embeddedName = (context: string): string | undefined => /^embedded-(.+)$/.exec(context)?.[1];

/** Namespace of the operator. */
export const systemNamespace = 'murmuration-system';
