import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { Logger } from 'pino';
import { FIELD_MANAGER } from '../api/index.ts';
import { type Clock, errorMessage, sleep, systemClock } from '../base/index.ts';
import { connectChain } from '../chain/index.ts';
import {
  type Caches,
  Client,
  type ClusterConfig,
  type Health,
  keyOf,
  Manager,
  type ManagerOptions,
  Pod,
} from '../kube/index.ts';
import { generateIdentity } from '../membership/index.ts';
import { generateStakeKey } from '../trust/index.ts';
import { ChainFollowers } from './chain/followers.ts';
import { wakeForChain } from './chain/wake.ts';
import type { Dependencies } from './dependencies.ts';
import { fleetController } from './fleet/controller.ts';
import { serveHttp } from './http.ts';
import { jointController } from './joint/controller.ts';
import { Model, StakeKeyReservation, ValidatorNode } from './kinds.ts';
import { operatorMetrics } from './metrics.ts';
import { ApiKeys } from './model/api-keys.ts';
import { modelController } from './model/controller.ts';
import { AuthorityKeeper } from './network/authority-keeper.ts';
import { CharteredPeers } from './network/chartered-peers.ts';
import { networkController } from './network/controller.ts';
import { networkKey } from './network/network-key.ts';
import { type CreateOverlay, Overlays } from './network/overlays.ts';
import { StoppedSigners } from './network/stopped-signers.ts';
import { ValidatorReports } from './network/validator-reports.ts';
import { nodeController } from './node/controller.ts';
import { TerminatedPods } from './node/force-deleted-pod.ts';
import { PodFailures } from './node/pod-failures.ts';
import { PodSettings } from './node/pod-settings.ts';
import type { KeyGenerator } from './reconcile/perform.ts';
import { reservationController } from './reservation/controller.ts';
import { ReleasedKeys } from './reservation/released-keys.ts';
import { shardController } from './shard/controller.ts';
import { forgetMetrics } from './watch/forget-metrics.ts';

/** Options of the operator. `murmur operator` takes them from its flags. */
export interface OperatorOptions {
  readonly kubeConfig: ClusterConfig;
  /** The operator's own namespace, with its lease and the authority key. */
  readonly namespace: string;
  readonly podName: string;
  /** Namespaces to manage. Default: all. */
  readonly watchNamespaces?: readonly string[];
  /** Use leader election, so that only one of several replicas is active. */
  readonly leaderElect: boolean;
  /** Default image of validators. */
  readonly image: string;
  /** Secrets with registry credentials that all validators use. Each must exist in the validator's namespace. */
  readonly imagePullSecrets?: readonly string[];
  /** Leave user and group ids of validators to the cluster, as OpenShift requires. */
  readonly clusterUserIds?: boolean;
  /** The release that this process runs, such as `0.1.0`, for its metrics. */
  readonly release?: string;
  /** `host:port` of /metrics; `0` to disable it. */
  readonly metricsAddress: string;
  /** `host:port` of /healthz and /readyz; `0` to disable them. */
  readonly healthAddress: string;
  readonly log: Logger;
  readonly clock?: Clock;
  /** Aborted to stop. */
  readonly signal: AbortSignal;
  /** For tests: creates the overlays that the operator joins. */
  readonly createOverlay?: CreateOverlay;
  /** For tests: time in which the simulated kubelet stops a pod whose object is gone. */
  readonly podStopsWithinMs?: number;
  /** For tests: shorter times than the defaults of {@link Manager}. */
  readonly times?: Pick<
    ManagerOptions,
    'watchTimeoutSeconds' | 'watchIdleMs' | 'watchBehindMs' | 'stuckMs' | 'deadMs' | 'graceMs'
  >;
}

/** A running operator. */
export interface RunningOperator {
  /** `host:port` where metrics and health are served. */
  readonly metricsAddress: string | undefined;
  readonly healthAddress: string | undefined;
  readonly leading: boolean;
  /** Its caches of the cluster's objects. */
  readonly caches: Pick<Caches, 'all'>;
  healthz(): Health;
  readyz(): Health;
  /** Resolves when the operator has stopped, after {@link stop} or the signal. */
  readonly stopped: Promise<void>;
  /** Idempotent. */
  stop(): Promise<void>;
}

/** How often the authority key is read again, so that a restored Secret is noticed. */
const AUTHORITY_EVERY_MS = 15_000;
/** How often it is read until it is known, since the first validators wait for it. */
const AUTHORITY_SOON_MS = 300;

const keys: KeyGenerator = {
  make: async (which) => (which === 'identity' ? (await generateIdentity()).key : generateStakeKey()),
};

/**
 * Starts the operator. Resolves once its caches are complete and leader election has begun.
 * @throws KubeError when the API server refuses what the operator needs; TypeError for a bad address
 */
export async function startOperator(options: OperatorOptions): Promise<RunningOperator> {
  const { namespace, podName, log, clock = systemClock, signal } = options;
  const metrics = operatorMetrics(undefined, options.release);
  const client = Client.from(options.kubeConfig, { clock, log, userAgent: 'murmuration-operator' });
  const manager = new Manager({
    client,
    fieldManager: FIELD_MANAGER,
    identity: `${podName}_${randomBytes(4).toString('hex')}`,
    clock,
    log,
    registry: metrics.registry,
    ...options.times,
    ...(options.leaderElect ? { election: { lease: { namespace, name: 'murmuration-operator' } } } : {}),
    ...(options.watchNamespaces === undefined ? {} : { namespaces: options.watchNamespaces }),
  });
  const reports = new ValidatorReports(clock);
  const overlays = new Overlays({
    reports,
    log,
    ...(options.createOverlay === undefined ? {} : { create: options.createOverlay }),
  });
  const authority = new AuthorityKeeper({
    client: manager.client,
    namespace,
    log,
    onChange: () => {
      // The overlays have to be joined again with the new keys.
      void overlays.leaveAll().then(() => wakeAll(manager, reports));
    },
    onProblem: (reason, note) => void recordAuthorityProblem(manager, namespace, podName, reason, note, log),
  });
  const deps: Dependencies = {
    authority,
    reports,
    overlays,
    chains: new ChainFollowers({
      ...{
        client: manager.client,
        events: manager.events,
        clock,
        log,
        connect: connectChain,
      },
      onChange: (key, isNews) => wakeForChain(manager.caches, reports, key, isNews),
    }),
    chartered: new CharteredPeers(),
    metrics,
    settings: new PodSettings(options.image, () => authority.current?.peerId, {
      pullSecrets: options.imagePullSecrets ?? [],
      clusterUserIds: options.clusterUserIds ?? false,
    }),
    keys,
    apiKeys: new ApiKeys(() => clock.monotonic()),
    terminatedPods: new TerminatedPods(() => clock.monotonic(), options.podStopsWithinMs),
    stoppedSigners: new StoppedSigners(),
    leaving: new Set(),
    podFailures: new PodFailures(() => clock.monotonic()),
    releasedKeys: new ReleasedKeys(() => clock.monotonic()),
    now: () => clock.now(),
  };
  const served = (one: string): boolean => options.watchNamespaces?.includes(one) ?? true;
  manager
    .add(fleetController(deps))
    .add(nodeController(deps))
    .add(modelController(deps))
    .add(shardController(deps))
    .add(networkController(deps))
    .add(jointController(deps))
    .add(reservationController(deps, served))
    .addTask({ name: 'overlays', run: (term) => leaveAtEnd(deps, term) })
    .addTask({ name: 'chains', run: (term) => deps.chains.run(term) })
    .addTask({ name: 'metrics', run: (term) => forgetMetrics(manager.caches, metrics, term) });
  // Also while another replica leads, so that this one knows what happened before it took over.
  manager.caches.of(Pod).subscribe(deps.terminatedPods.onChange);
  manager.caches.of(Pod).subscribe(deps.stoppedSigners.onChange);
  manager.caches.of(StakeKeyReservation).subscribe(deps.releasedKeys.onChange);
  manager.caches.of(Model).subscribe((change) => {
    if (change.type === 'deleted') deps.apiKeys.forget(change.object.metadata.uid);
  });
  const readyz = (): Health => {
    const { problems } = manager.readyz();
    const all = authority.problem === undefined ? problems : [...problems, authority.problem];
    return { ok: all.length === 0, problems: all };
  };
  const http = await serveHttp(
    {
      registry: metrics.registry,
      refresh: () => updateMetrics(manager, deps),
      healthz: () => manager.healthz(),
      readyz,
    },
    { metrics: options.metricsAddress, health: options.healthAddress },
  );
  let stopping: Promise<void> | undefined;
  const ending = new AbortController();
  let keeping: Promise<void> = Promise.resolve();
  const ended = Promise.withResolvers<void>();
  const stop = (): Promise<void> => {
    stopping ??= (async () => {
      signal.removeEventListener('abort', onAbort);
      ending.abort();
      await keeping;
      await manager.stop();
      await overlays.leaveAll();
      reports.stop();
      await http.close();
      await client.close();
      log.info({}, 'the operator has stopped');
      ended.resolve();
    })();
    return stopping;
  };
  const onAbort = (): void => void stop();
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    if (signal.aborted) throw signal.reason;
    log.info({ namespace, image: options.image, metrics: http.metrics, health: http.health }, 'the operator starts');
    // Read the key before the first reconcile. Only the leader may create it.
    await authority.sync(false).catch((error: unknown) => {
      log.warn({ err: errorMessage(error) }, 'the authority key cannot be read yet');
    });
    await manager.start();
    keeping = keepAuthority(authority, manager, clock, log, ending.signal);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    metricsAddress: http.metrics,
    healthAddress: http.health,
    get leading() {
      return manager.leading;
    },
    caches: manager.caches,
    healthz: () => manager.healthz(),
    readyz,
    stopped: ended.promise,
    stop,
  };
}

/**
 * Reads the authority key from time to time until the signal is aborted. Creates it if there never was one and this process
 * leads.
 */
async function keepAuthority(
  authority: AuthorityKeeper,
  manager: Manager,
  clock: Clock,
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await authority.sync(manager.leading).catch((error: unknown) => {
      log.warn({ err: errorMessage(error) }, 'the authority key cannot be read, trying again');
    });
    const isKnown = authority.current !== undefined || authority.problem !== undefined;
    await sleep(clock, isKnown ? AUTHORITY_EVERY_MS : AUTHORITY_SOON_MS, signal).catch(() => undefined);
  }
}

/** Leaves every overlay when this process no longer leads. The next leader does not wait for that. */
async function leaveAtEnd({ overlays, chartered, apiKeys }: Dependencies, term: AbortSignal): Promise<void> {
  if (!term.aborted) await once(term, 'abort');
  chartered.forgetAll();
  apiKeys.forgetAll();
  void overlays.leaveAll();
}

/** Updates the metrics that come from reports. Only the leader receives these. */
function updateMetrics(manager: Manager, { reports, metrics, now }: Dependencies): void {
  if (!manager.leading) return;
  for (const node of manager.caches.of(ValidatorNode).list()) {
    const { namespace = '', name } = node.metadata;
    const received = reports.received(`${namespace}/${node.spec.network}`, name);
    if (received !== undefined) metrics.observeReport(node, received, now());
  }
}

/** Reconciles every validator and network, since their pods and charters depend on the authority key. */
function wakeAll(manager: Manager, reports: ValidatorReports): void {
  for (const node of manager.caches.of(ValidatorNode).list()) {
    const key = keyOf(node);
    reports.nodes.wake(key);
    reports.networks.wake(networkKey(key.namespace, node.spec.network));
    reports.joint.wake({ namespace: key.namespace, name: node.spec.network });
  }
}

/** Records an event on the operator's own pod, so that `kubectl describe` shows why it is not ready. */
async function recordAuthorityProblem(
  manager: Manager,
  namespace: string,
  podName: string,
  reason: string,
  note: string,
  log: Logger,
): Promise<void> {
  try {
    const pod = await manager.client.find(Pod, { namespace, name: podName });
    if (pod !== undefined) manager.events.record(pod, { type: 'Warning', reason, action: 'ReadKey', note });
  } catch (error) {
    log.debug({ err: errorMessage(error) }, 'cannot record an event on the operator pod');
  }
}
