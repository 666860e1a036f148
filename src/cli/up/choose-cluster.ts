/** Chooses the cluster of `up` if --cluster is not given: an existing one, else kind if possible, else embedded. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { embeddedName, kubeconfigOf, loadKubeConfig } from '../../client/cluster/find-kubeconfig.ts';
import { usageError } from '../../client/errors.ts';
import { cacheFolder, isCheckout } from '../../client/folders.ts';
import { clusterExists, clusterPaths } from '../cluster/embedded-paths.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { type ToolOptions, tryTool } from './run-program.ts';
import { findProgram, type RequestedSettings, type Settings } from './settings.ts';

/** Chooses the cluster, and rejects flags that contradict it. @param options `say` is called with progress */
export async function choose(
  requested: RequestedSettings,
  flags: ClusterFlags,
  io: Io,
  options: ToolOptions,
): Promise<Settings> {
  const { env } = io;
  if (requested.cluster === 'current') {
    const config = await loadKubeConfig(flags, io);
    // Before the spinner starts, which would draw over the prompt of a credential plugin.
    await config.signIn(io.signal);
    const name = embeddedName(config.getCurrentContext());
    if (name !== undefined) return { ...requested, cluster: 'embedded', name };
    if (requested.image !== undefined || isCheckout()) return { ...requested, cluster: 'current' };
    throw usageError(
      'An installed package cannot build the operator image.',
      'Give an image that the cluster can pull: IMAGE=registry/murmuration:tag murmur up --cluster current',
    );
  }
  const present = await existingCluster(requested.name, env);
  if (present !== undefined && requested.cluster !== undefined && present !== requested.cluster) {
    throw usageError(
      `The cluster "${requested.name}" already exists, as ${present === 'kind' ? 'a kind' : 'an embedded'} cluster.`,
      `Remove it with: murmur down --name ${requested.name}. Or create a second one: --name ${requested.name}-2`,
    );
  }
  const cluster = requested.cluster ?? present ?? (await newCluster(env, options));
  if (cluster === 'embedded' && requested.image !== undefined) {
    throw usageError(
      `IMAGE is "${requested.image}", but an embedded cluster cannot run container images.`,
      'Unset IMAGE, or choose another cluster: --cluster kind, --cluster current',
    );
  }
  return { ...requested, cluster };
}

/** The kind of an existing cluster of this name that an earlier `up` created. */
export async function existingCluster(name: string, env: Io['env']): Promise<'embedded' | 'kind' | undefined> {
  if (clusterExists(clusterPaths(name, env))) return 'embedded';
  return (await hasKind(name, env)) ? 'kind' : undefined;
}

/**
 * The kind of a new cluster. kind needs Docker, an image registry, and recent versions of kind, helm and kubectl
 * or Go to build them.
 */
async function newCluster(env: Io['env'], options: ToolOptions): Promise<'embedded' | 'kind'> {
  if (!isCheckout()) return 'embedded';
  const onPath = (program: string): boolean => findProgram(program, env) !== undefined;
  if (!onPath('docker')) return 'embedded';
  if (!onPath('go') && (await tryTool(['tools/get.sh', 'installed'], options)).code !== 0) return 'embedded';
  return (await tryTool(['tools/registry.sh', 'answers'], options)).code === 0 ? 'kind' : 'embedded';
}

/** Whether a kind cluster of this name was created. Its kubeconfig shows that without a Docker daemon. */
export async function hasKind(name: string, env: Io['env']): Promise<boolean> {
  try {
    const config = z
      .object({ 'current-context': z.string() })
      .parse(parse(await readFile(kubeconfigOf(name, env), 'utf8')));
    return config['current-context'] === `kind-${name}`;
  } catch {
    return false; // no kubeconfig, or not one written by `murmur up`
  }
}

/**
 * Whether a kind cluster or parts of it may exist, for example after an interrupted `up`. A Docker daemon that `up` started
 * belongs to no name, so it counts only if there is no embedded cluster of this name.
 */
export const hasTracesOfKind = async (name: string, env: Io['env']): Promise<boolean> =>
  (await hasKind(name, env)) ||
  existsSync(join(cacheFolder(env), `kind-${name}.yaml`)) ||
  (!clusterExists(clusterPaths(name, env)) && existsSync(join(cacheFolder(env), 'dockerd.pid')));
