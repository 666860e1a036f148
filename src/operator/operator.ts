import { errorMessage, systemClock } from '../lib/base/index.ts';
import type { Caches, Health, Manager } from '../lib/kube/index.ts';
import type { Dependencies } from './context/dependencies.ts';
import { serveHttp } from './http.ts';
import { Model, ValidatorNode } from './kinds.ts';
import { assemble } from './start/assembly.ts';
import { keepAuthority } from './start/authority.ts';
import type { OperatorOptions } from './start/options.ts';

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

/**
 * Starts the operator. Resolves once its caches are complete and leader election has begun.
 * @throws KubeError when the API server refuses what the operator needs; TypeError for a bad address
 */
export async function startOperator(options: OperatorOptions): Promise<RunningOperator> {
  const { namespace, log, clock = systemClock, signal } = options;
  const { client, manager, deps } = assemble(options);
  const { authority, metrics, overlays, reports } = deps;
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

/** Updates the metrics that change without a reconcile. Only the leader exports them. */
function updateMetrics(manager: Manager, { reports, metrics, now }: Dependencies): void {
  if (!manager.leading) return;
  const nodes = manager.caches.of(ValidatorNode);
  metrics.observeStates(
    manager.caches.of(Model).list(),
    (namespace) => nodes.list(namespace),
    manager.client.serverTime(now()),
  );
  for (const node of nodes.list()) {
    const { namespace = '', name } = node.metadata;
    const received = reports.received(`${namespace}/${node.spec.network}`, name);
    if (received !== undefined) metrics.observeReport(node, received, now());
  }
}
