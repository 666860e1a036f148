import { existsSync } from 'node:fs';
import { LABELS } from '../../api/index.ts';
import { type Connection, connect, useConnection, withConnection } from '../../client/cluster/connection.ts';
import { kubeconfigOf, loadKubeConfig, namespaceOf, systemNamespace } from '../../client/cluster/find-kubeconfig.ts';
import { isCheckout } from '../../client/folders.ts';
import { plural } from '../../client/numbers.ts';
import { savedObjects } from '../../embedded/index.ts';
import { type AnyKind, type Client, ConfigMap, type KubeObject, NotFound } from '../../lib/kube/index.ts';
import { clusterExists, clusterPaths } from '../cluster/embedded-paths.ts';
import { removeFiles, stopProcess } from '../cluster/embedded-process.ts';
import type { Io } from '../io.ts';
import { refuseIfUnit } from '../systemd/use-unit.ts';
import { chainFolder, removeChain } from '../trial-chain/chain-process.ts';
import { hasKind, hasTracesOfKind } from '../up/choose-cluster.ts';
import { removeRelease } from '../up/helm-release.ts';
import { confirmLosses, lossesOf, unknownLosses } from '../up/losses.ts';
import { deleteManifest, findObjects, type ManifestObject, readManifest } from '../up/manifest.ts';
import { removeOperator } from '../up/operator-pod.ts';
import { type ToolOptions, tryTool } from '../up/run-program.ts';
import {
  program,
  type RequestedSettings,
  readSettings,
  type SettingFlags,
  script,
  toolOptions,
} from '../up/settings.ts';
import { runSteps, type Step } from '../up/show-steps.ts';

interface Removal extends Step {
  readonly losses?: () => Promise<readonly string[]>;
}

/** Removes what `up` created. Skips what is already gone, so that it can be repeated after an interruption. */
export async function down(flags: SettingFlags & { readonly yes?: boolean }, io: Io): Promise<void> {
  const requested = readSettings(flags, io);
  const abort = new AbortController();
  const signal = AbortSignal.any([io.signal, abort.signal]);
  const steps =
    requested.cluster === 'current'
      ? uninstallSteps(requested, flags, io, signal)
      : await deleteClusterSteps(requested, io, signal);
  if (flags.yes !== true) await confirmLosses((await Promise.all(steps.map((one) => one.losses?.() ?? []))).flat(), io);
  if (steps.length === 0) io.err.write(`Nothing to remove: \`murmur up\` has made no cluster "${requested.name}".\n`);
  await runSteps(steps, io, (reason) => abort.abort(reason));
}

/** Deletes the clusters that exist under this name, with all their objects. */
async function deleteClusterSteps(
  { cluster, name }: RequestedSettings,
  io: Io,
  signal: AbortSignal,
): Promise<readonly Removal[]> {
  const embedded = cluster !== 'kind' && clusterExists(clusterPaths(name, io.env));
  if (embedded) await refuseIfUnit(clusterPaths(name, io.env), io.env);
  const kind = cluster !== 'embedded' && isCheckout() && (cluster === 'kind' || (await hasTracesOfKind(name, io.env)));
  return [
    ...(embedded ? [embeddedStep(name, io, signal)] : []),
    ...(kind ? [kindStep(name, io, signal)] : []),
    ...(existsSync(chainFolder(name, io.env)) ? [chainStep(name, io, signal)] : []),
  ];
}

const chainStep = (name: string, io: Io, signal: AbortSignal): Step => ({
  name: 'chain',
  run: async () => {
    await removeChain(chainFolder(name, io.env), { ...io, signal });
    return `trial chain "${name}" deleted`;
  },
});

function embeddedStep(name: string, io: Io, signal: AbortSignal): Removal {
  const paths = clusterPaths(name, io.env);
  return {
    name: 'cluster',
    // From its files, since it may be stopped.
    losses: () =>
      savedObjects(paths.folder)
        .then((saved) => lossesOf(async ({ plural, group }) => saved(group === '' ? plural : `${plural}.${group}`)))
        .catch(unknownLosses),
    run: async (report) => {
      report.say('stopping its processes');
      await stopProcess(paths, { ...io, signal });
      await removeFiles(paths);
      return `embedded "${name}" deleted`;
    },
  };
}

/** Also stops the Docker daemon, but only if `up` started it and no other containers run. */
function kindStep(name: string, io: Io, signal: AbortSignal): Removal {
  const kubeconfig = kubeconfigOf(name, io.env);
  return {
    name: 'cluster',
    // Without a kubeconfig, `up` has not got as far as to apply anything.
    losses: async () =>
      (await hasKind(name, io.env))
        ? withConnection({ kubeconfig }, io, ({ client }) => lossesOf((kind) => listAll(client, kind))).catch(
            unknownLosses,
          )
        : [],
    run: async (report) => {
      const options = toolOptions(io, signal, report.say);
      await script('cluster', ['delete', name], options);
      const others = await countContainers(options);
      if (others > 0) return `kind "${name}" deleted; Docker keeps running for ${plural(others, 'other container')}`;
      await script('docker', ['stop'], options);
      return `kind "${name}" deleted`;
    },
  };
}

/** Those of all namespaces; none if the kind is not installed. */
async function listAll(client: Client, kind: AnyKind): Promise<readonly KubeObject[]> {
  try {
    return (await client.list(kind)).items;
  } catch (error) {
    if (error instanceof NotFound) return [];
    throw error;
  }
}

/** Number of containers that still run. Others may use the daemon that `up` started. */
async function countContainers(options: ToolOptions): Promise<number> {
  const { code, result } = await tryTool(['docker', 'ps', '--quiet'], options);
  return code === 0 ? result.split('\n').filter((line) => line !== '').length : 0;
}

/** Deletes the objects before the operator, which has to process their finalizers. */
function uninstallSteps(
  settings: RequestedSettings,
  flags: SettingFlags,
  io: Io,
  signal: AbortSignal,
): readonly Removal[] {
  return [
    {
      name: 'objects',
      losses: async () => {
        const objects = await readManifest(settings.manifest);
        return withConnection(flags, io, ({ client, namespace }) =>
          lossesOf((kind) => findObjects(client, kind, objects, namespace)),
        );
      },
      run: async (report) => {
        const objects = await readManifest(settings.manifest);
        const config = await loadKubeConfig(flags, io);
        return useConnection(connect(config, namespaceOf(config, flags), signal), async (connection) => {
          const records = await recordsOf(connection, objects);
          const deleted = await deleteManifest(
            connection.client,
            [...records, ...objects],
            connection.namespace,
            { ...io, signal },
            report.say,
          );
          report.say('removing the operator');
          const had = await uninstallOperator(
            connection,
            config.getCurrentContext(),
            settings.name,
            flags,
            toolOptions(io, signal, report.say),
          );
          return `${deleted - records.length} of ${objects.length} objects of the manifest removed, ${had}; kept: CRDs, namespace ${systemNamespace} with the authority key`;
        });
      },
    },
  ];
}

/** The ConfigMaps for which validators would keep their volumes after these Models are gone. */
async function recordsOf(
  { client, namespace }: Connection,
  objects: readonly ManifestObject[],
): Promise<readonly ManifestObject[]> {
  const lists = objects
    .filter(({ kind }) => kind === 'Model')
    .map(({ metadata }) =>
      client.list(ConfigMap, {
        namespace: metadata.namespace ?? namespace,
        selector: { labels: { [LABELS.keptModel]: metadata.name } },
      }),
    );
  return (await Promise.all(lists)).flatMap(({ items }) =>
    items.map(({ metadata }) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: metadata.name, namespace: metadata.namespace },
    })),
  );
}

/** Removes the operator. @returns a phrase for the step's line */
async function uninstallOperator(
  { embedded, client }: Connection,
  context: string,
  name: string,
  { kubeconfig }: SettingFlags,
  options: ToolOptions,
): Promise<string> {
  if (embedded !== undefined) return `the operator ${(await removeOperator(client)) ? 'removed' : 'was not there'}`;
  const helm = await program('helm', options);
  const had = await removeRelease({ helm, kubeconfig, context, name }, options);
  return `release "${name}" ${had ? 'removed' : 'was not there'}`;
}
