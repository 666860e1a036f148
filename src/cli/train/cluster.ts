/** The cluster that data are sent to: the current one, or an embedded one if there is none. */
import { existsSync } from 'node:fs';
import type { Model } from '../../api/index.ts';
import { withConnection } from '../../client/cluster/connection.ts';
import {
  contextOf,
  DEFAULT_NAME,
  embeddedName,
  hasKubeConfig,
  kubeconfigOf,
  loadKubeConfig,
} from '../../client/cluster/find-kubeconfig.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { CommandError, failed, usageError } from '../../client/errors.ts';
import type { ClusterFlags } from '../flags.ts';
import { confirm, type Io } from '../io.ts';
import { existingCluster } from '../up/choose-cluster.ts';
import { embeddedSteps } from '../up/embedded-steps.ts';
import { runSteps } from '../up/show-steps.ts';

export interface Cluster {
  /** They select it, once it exists. */
  readonly flags: ClusterFlags;
  readonly context: string;
  readonly server?: string;
  /** Whether murmur has created it, or will. */
  readonly isOwn: boolean;
  /** Whether it has yet to be created. */
  readonly isNew: boolean;
  /** Its name, if it is an own embedded one. */
  readonly embedded?: string | undefined;
  /** Its name, if it is an own one of kind. */
  readonly kind?: string | undefined;
}

/** Reads only kubeconfigs. @throws CommandError */
export async function findCluster(flags: ClusterFlags & { readonly embedded?: boolean }, io: Io): Promise<Cluster> {
  const kubeconfig = kubeconfigOf(DEFAULT_NAME, io.env);
  // KUBECONFIG may still name the cluster that `down` has removed.
  const hasNone = (): boolean => (io.env.KUBECONFIG === kubeconfig ? !existsSync(kubeconfig) : !hasKubeConfig(io));
  const isMissing = (flags.kubeconfig ?? flags.context) === undefined && !flags.embedded && hasNone();
  if (flags.embedded === true || isMissing) {
    const present = await existingCluster(DEFAULT_NAME, io.env);
    if (present === 'kind')
      throw usageError(
        'murmur has created a kind cluster already.',
        `Replace --embedded with --kubeconfig ${kubeconfig}`,
      );
    return {
      flags: isMissing ? flags : { ...flags, kubeconfig },
      context: contextOf(DEFAULT_NAME),
      isOwn: true,
      isNew: present === undefined,
      embedded: DEFAULT_NAME,
    };
  }
  const config = await loadKubeConfig(flags, io);
  const [context, { server }] = [config.getCurrentContext(), config.getCurrentCluster()];
  // Anybody can name a context like ours, so its server must be the one that murmur has recorded.
  const [, name] = /^(?:embedded|kind)-([-a-z0-9]+)$/.exec(context) ?? [];
  const recorded = kubeconfigOf(name ?? '', io.env);
  const isOwn =
    existsSync(recorded) && (await loadKubeConfig({ kubeconfig: recorded }, io)).getCurrentCluster().server === server;
  const embedded = isOwn ? embeddedName(context) : undefined;
  return {
    flags,
    context,
    server,
    isOwn,
    isNew: false,
    embedded,
    kind: isOwn && embedded === undefined ? name : undefined,
  };
}

/** Creates or restarts an embedded cluster with its operator, as `up` does. Leaves other clusters alone. */
export async function startCluster({ embedded: name }: Cluster, io: Io): Promise<void> {
  if (name === undefined) return;
  const abort = new AbortController();
  const { steps } = embeddedSteps({ name }, [], io, AbortSignal.any([io.signal, abort.signal]));
  const needed = steps.filter((step) => step.name === 'cluster' || step.name === 'operator');
  await runSteps(needed, io, (reason) => abort.abort(reason));
}

/** Starts the cluster if it is stopped, and looks for the Model with this name. @throws CommandError */
export async function findModel(cluster: Cluster, name: string, io: Io): Promise<Model | undefined> {
  await startCluster(cluster, io);
  try {
    // A request for one Model could not tell whether Murmuration is installed.
    const { items } = await withConnection(cluster.flags, io, ({ client, namespace }) =>
      client.list(listedKinds.models, { namespace }),
    );
    return items.find(({ metadata }) => metadata.name === name);
  } catch (error) {
    if (cluster.isOwn || !(error instanceof CommandError)) throw error;
    throw failed(
      error.message,
      `${error.fix ?? ''} To train on this machine instead, use --embedded.`.trim(),
      error.cause,
    );
  }
}

/** Asks before data go to a cluster that murmur has not created. @throws CommandError unless the user agrees */
export async function confirmSending(
  { isOwn, context, server }: Cluster,
  { file, namespace, yes }: { readonly file: string; readonly namespace: string; readonly yes?: boolean | undefined },
  io: Io,
): Promise<void> {
  if (isOwn) return;
  io.note(`${file} will be sent to the cluster "${context}" at ${server}, namespace ${namespace}.`);
  if (yes !== true) await confirm('Send it? [y/N]', 'Nothing was sent or created.', io);
}
