import type { FastifyInstance } from 'fastify';
import { type EvidenceRoutesOptions, serveEvidence } from '../evidence/routes.ts';
import type { Learning } from '../learn/build-learning.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Reporting } from '../report/build-report.ts';
import { refreshMetrics } from '../report/metrics-refresh.ts';
import { describeStatus } from '../report/status.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { UserRows } from '../users/build-users.ts';
import type { Versions } from '../versions/versions.ts';
import { createGateway } from './block-gateway.ts';
import type { Serving } from './build-serving.ts';
import { Catalog } from './catalog.ts';
import { createHttp } from './server.ts';

/** The components whose state the servers show. */
export interface Served {
  readonly chunks: Chunks;
  readonly learning: Learning;
  readonly versions: Versions;
  readonly reporting: Reporting;
  readonly serving: Serving;
  readonly userRows: UserRows;
  readonly evidence: EvidenceRoutesOptions;
}

/** Two servers that do not listen yet: one for health, metrics, status and predictions, one for blocks of models. */
export function buildServers(
  { options, state, overlay, roster, neighbours, votingSets, metrics }: ValidatorContext,
  {
    chunks: { holdings, replicas, baseReplicas, swarm },
    learning: { tasks, curves },
    versions,
    reporting,
    serving,
    userRows,
    evidence,
  }: Served,
): { readonly http: FastifyInstance; readonly gateway: FastifyInstance } {
  const { chunks: store, certificates } = state;
  const facts = { ...reporting.facts, userRows };
  const catalog = new Catalog({
    self: overlay.peerId,
    charter: () => overlay.charter,
    validators: () => [...roster.validators(), ...roster.foreign()],
    task: (uid) => tasks.get(uid),
    latest: (uid) => versions.latest(uid),
    votingSet: (digest) => votingSets.get(digest),
    served: (model) => serving.stored.served(model),
    kept: (uid) => certificates.list(uid),
    certifiedAt: (version) => versions.certifiedAt(version),
    holdings,
    neighbours,
  });
  const http = createHttp({
    metrics: metrics.registry,
    refresh: () => refreshMetrics(metrics, facts, replicas, { store, swarm }, roster.others()),
    notReady: () => {
      if (serving.drain.isDraining) return 'stopping';
      return overlay.charter === undefined ? 'no charter yet; waiting for the operator' : undefined;
    },
    status: () => describeStatus(options.name, overlay, facts, replicas),
    serving: serving.routes,
    catalog,
    history: (name) => curves.of(name),
  });
  serveEvidence(http, evidence);
  return { http, gateway: createGateway(async (cid) => (await store.get(cid)) ?? baseReplicas.block(cid)) };
}
