/** Finds the kubeconfig for a command: from its flags, then $KUBECONFIG, then the cluster of `murmur up`, then ~/.kube/config. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { cacheFolder } from '../../cli/cluster/cache-folder.ts';
import type { ClusterFlags } from '../../cli/flags.ts';
import type { Io } from '../../cli/io.ts';
import { failed, usageError } from '../errors.ts';
import type { PluginIo } from './exec-plugin.ts';
import { podContext, readContext } from './read-kubeconfig.ts';
import { type ResolvedConfig, resolveConfig } from './resolve-config.ts';

const SERVICE_ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';
const SERVICE_ACCOUNT_TOKEN = join(SERVICE_ACCOUNT_FOLDER, 'token');

/** Path of the kubeconfig that `murmur up` writes for a cluster, embedded or kind. */
export const kubeconfigOf = (name: string, env: Io['env']): string => join(cacheFolder(env), `kubeconfig-${name}`);

/** Reads the kubeconfig that applies. Never falls back to a default address such as localhost:8080. */
export async function loadKubeConfig(flags: ClusterFlags, io: PluginIo): Promise<ResolvedConfig> {
  const files = candidates(flags, io);
  if (files.length === 0 && !existsSync(SERVICE_ACCOUNT_TOKEN)) throw noCluster();
  return resolveConfig(
    files.length === 0 ? podContext(io.env, SERVICE_ACCOUNT_FOLDER, flags.context) : readContext(files, flags.context),
    io,
  );
}

/** The namespace given with --namespace, else that of the context, else `default`. */
export const namespaceOf = (config: ResolvedConfig, flags: ClusterFlags): string =>
  flags.namespace ?? config.namespace ?? 'default';

function candidates(flags: ClusterFlags, { env, folder }: Pick<Io, 'env' | 'folder'>): readonly string[] {
  if (flags.kubeconfig !== undefined) {
    const file = resolve(folder, flags.kubeconfig);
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
  const own = kubeconfigOf('murmuration', env);
  const usual = join(env.HOME ?? homedir(), '.kube', 'config');
  // A context given by name is looked up where kubectl looks first.
  const order = flags.context === undefined && env.CLUSTER !== 'current' ? [own, usual] : [usual, own];
  return order.filter((file) => existsSync(file)).slice(0, 1);
}

const noCluster = () =>
  failed(
    'No kubeconfig was found, so there is no cluster to talk to.',
    'Create a cluster with `murmur up`, or set --kubeconfig or KUBECONFIG.',
  );
