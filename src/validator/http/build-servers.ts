import type { FastifyInstance } from 'fastify';
import { type ListenAddress, parseListenAddress } from '../../api/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { PORT_FIX, step } from '../context/start-error.ts';
import type { LearningCurves } from '../learn/measuring/learning-curves.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { BaseReplicas } from '../replicas/base-replicas.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Replicas } from '../replicas/replicas.ts';
import type { Reporting } from '../report/build-report.ts';
import { refreshMetrics } from '../report/metrics-refresh.ts';
import { describeStatus } from '../report/status.ts';
import type { Service } from '../service.ts';
import type { Serving } from '../serving/build-serving.ts';
import { Catalog } from '../serving/catalog.ts';
import type { Versions } from '../versions/versions.ts';
import type { VotingSets } from '../versions/voting-sets.ts';
import { createGateway } from './block-gateway.ts';
import { createHttp } from './server.ts';

/** The components whose state the servers show. */
export interface HttpComponents
  extends Pick<
    ValidatorContext,
    'options' | 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours' | 'topology' | 'metrics' | 'services'
  > {
  readonly chunks: Pick<Chunks, 'holdings' | 'swarm'>;
  readonly replicas: Replicas;
  readonly votingSets: Pick<VotingSets, 'get'>;
  readonly tasks: Tasks;
  readonly curves: LearningCurves | undefined;
  readonly versions: Versions;
  readonly reporting: Reporting;
  readonly serving: Serving;
}

export interface Server extends Service {
  /** Empty until it has started. */
  readonly url: () => string;
}

/** The server for health, metrics, status and predictions, with the routes of all services. */
export function buildHttp(components: HttpComponents): Server {
  const { options, state, overlay, charter, roster, topology, neighbours, metrics, services } = components;
  const { chunks, replicas, tasks, curves, versions, votingSets, reporting, serving } = components;
  const { chunks: store, certificates } = state;
  const { holdings, swarm } = chunks;
  const { facts } = reporting;
  const { drain } = serving.api;
  const catalog = new Catalog({
    self: overlay.peerId,
    charter,
    validators: () => [...new Set([...roster.validators(), ...topology().voters()])],
    task: (uid) => tasks.get(uid),
    latest: (uid) => versions.latest(uid),
    votingSet: (digest) => votingSets.get(digest),
    served: (model) => serving.stored.served(model),
    measured(uid, version) {
      // The history still has the metrics of a version whose data were replaced.
      const { approved } = state.history.of(uid);
      return versions.reports.metricsOf(version) ?? (approved?.cid === version ? approved.metrics : undefined);
    },
    kept: (uid) => certificates.list(uid),
    certifiedAt: (version) => versions.certifiedAt(version),
    holdings,
    neighbours,
  });
  const http = createHttp({
    release: options.release,
    metrics: metrics.registry,
    refresh: () => {
      const { joint, members = [] } = charter() ?? {};
      const seats = members.filter(({ owner }) => owner !== undefined && owner !== joint?.owner);
      refreshMetrics(metrics, facts, replicas, { store, swarm }, [...roster.others(), ...seats]);
      for (const service of services()) service.refreshMetrics?.();
    },
    notReady: () => {
      if (drain.isDraining) return 'stopping';
      return charter() === undefined ? 'no charter yet; waiting for the operator' : undefined;
    },
    status: () => describeStatus(options.name, { overlay, charter }, facts, replicas),
    serving: serving.api,
    catalog,
    history: (name) => curves?.of(name),
  });
  const server = serverOf(http, 'HTTP', options.http);
  let closed: Promise<void> | undefined;
  return {
    ...server,
    start() {
      for (const service of services()) service.routes?.(http);
      return server.start();
    },
    async drain() {
      await drain.run(() => http.server.close());
      // Long completions go on while the other services save their state.
      closed = drain.finish().then(server.stop);
    },
    stop: () => closed ?? server.stop(),
  };
}

export interface GatewayComponents extends Pick<ValidatorContext, 'options' | 'state' | 'services'> {
  readonly baseReplicas: Pick<BaseReplicas, 'block'>;
}

/** The server for blocks of models, for uploads, and for the files of code. */
export function buildGateway(components: GatewayComponents): Server {
  const { baseReplicas, options, state, services } = components;
  const gateway = createGateway(
    async (cid, memory) =>
      (await (memory ? state.chunks.getInto(cid, memory) : state.chunks.get(cid))) ?? baseReplicas.block(cid),
  );
  const server = serverOf(gateway, 'blocks', options.blocks);
  return {
    ...server,
    start() {
      for (const service of services()) service.gatewayRoutes?.(gateway);
      return server.start();
    },
  };
}

function serverOf(http: FastifyInstance, what: string, address: string) {
  let url = '';
  const start = async (): Promise<void> => {
    url = await step(`serve ${what} on ${address}`, PORT_FIX, () => http.listen(addressOf(address)));
  };
  // The stored charter is applied a moment after the servers listen. A request in between would be told that its model does not exist.
  const started = Promise.withResolvers<void>();
  http.addHook('onRequest', () => started.promise);
  return {
    url: () => url,
    start,
    loops: [{ what: `answer requests for ${what}`, run: () => started.resolve() }],
    stop: () => http.close(),
  };
}

function addressOf(text: string): ListenAddress {
  const address = parseListenAddress(text);
  if (address === undefined) throw new TypeError(`"${text}" is not an address to listen on: write host:port or :port`);
  return address;
}
