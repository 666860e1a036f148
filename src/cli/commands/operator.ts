import type { Logger } from 'pino';
import { parseListenAddress } from '../../api/listen-address.ts';
import { usageError } from '../../client/errors.ts';
import { releaseVersion } from '../../client/folders.ts';
import { systemClock } from '../../lib/base/index.ts';
import type { ClusterConfig } from '../../lib/kube/index.ts';
import type { RunningPage } from '../../ui/index.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { imageOfPod } from '../pod/image-of-pod.ts';
import { podLogger } from './pod-logger.ts';

/** Flags of `murmur operator`. `namespace` is the one that the operator runs in. */
export interface OperatorFlags extends ClusterFlags {
  readonly watchNamespaces?: readonly string[];
  readonly leaderElect: boolean;
  readonly metricsAddress: string;
  readonly healthAddress: string;
  readonly uiAddress: string;
  readonly image?: string;
  readonly imagePullSecrets?: readonly string[];
  readonly clusterUserIds: boolean;
  readonly refuseTokenSecrets: boolean;
  readonly networkPolicies: boolean;
  readonly debug?: boolean;
}

/** Runs the operator until it is stopped. */
export async function operator(flags: OperatorFlags, io: Io): Promise<void> {
  const namespace = flags.namespace ?? io.env.POD_NAMESPACE;
  if (namespace === undefined || namespace === '') {
    throw usageError(
      'The operator needs to know its own namespace, where it keeps its lease and the authority key.',
      'Set POD_NAMESPACE, as the Helm chart does, or --namespace.',
    );
  }
  const { leaderElect, metricsAddress, healthAddress, imagePullSecrets, clusterUserIds, watchNamespaces } = flags;
  const log = podLogger('operator', flags.debug, io);
  const kubeConfig = await clusterOf(flags, io);
  const image = flags.image ?? (await imageOfPod(kubeConfig, namespace, io.env.POD_NAME));
  const page = await servePage(flags, kubeConfig, log);
  try {
    const { startOperator } = await import('../../operator/index.ts');
    const running = await startOperator({
      kubeConfig,
      namespace,
      podName: io.env.POD_NAME ?? `desk-${process.pid}`,
      ...(watchNamespaces === undefined || watchNamespaces.length === 0 ? {} : { watchNamespaces }),
      leaderElect,
      release: releaseVersion(),
      image,
      ...(imagePullSecrets === undefined ? {} : { imagePullSecrets }),
      clusterUserIds,
      refuseTokenSecrets: flags.refuseTokenSecrets,
      networkPolicies: flags.networkPolicies,
      metricsAddress,
      healthAddress,
      log,
      signal: io.signal,
    });
    await running.stopped;
  } finally {
    await page?.close();
  }
}

/** Serves the web page, for which the operator's own credentials are never used. */
async function servePage(
  { uiAddress, watchNamespaces: [namespace = 'default'] = [] }: OperatorFlags,
  cluster: ClusterConfig,
  log: Logger,
): Promise<RunningPage | undefined> {
  const listen = parseListenAddress(uiAddress);
  if (listen === undefined) return undefined;
  const [{ startSharedPage }, { curvesFor }] = await Promise.all([
    import('../../ui/index.ts'),
    import('../plot/curves-for-page.ts'),
  ]);
  const page = await startSharedPage({
    cluster,
    listen,
    namespace,
    readCurves: (where) => curvesFor(where, Date.now),
    clock: systemClock,
    random: Math.random,
    log,
  });
  log.info({ address: page.url }, 'the web page is served');
  return page;
}

/** In a pod the mounted service account is used, without the client library, which takes 60 MB of memory. */
async function clusterOf(flags: ClusterFlags, io: Io): Promise<ClusterConfig> {
  const { InCluster } = await import('../../lib/kube/index.ts');
  const isNamed = flags.kubeconfig !== undefined || flags.context !== undefined || (io.env.KUBECONFIG ?? '') !== '';
  const folder = io.env.SERVICE_ACCOUNT_FOLDER;
  if (!isNamed && InCluster.has(folder)) return new InCluster(io.env, folder);
  return (await import('../../client/cluster/find-kubeconfig.ts')).loadKubeConfig(flags, io);
}
