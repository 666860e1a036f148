/** The services of a validator. No other file of the core imports a feature. */

import { systemClock } from '../../lib/base/index.ts';
import { localEngine, pipelineEngine } from '../../ml/inference/index.ts';
import { buildAdapters } from '../adapters/build-adapters.ts';
import { buildAudits } from '../audit/build-audits.ts';
import { buildBackup } from '../backup/build-backup.ts';
import { openContext, type ValidatorContext } from '../context/context.ts';
import type { ValidatorOptions } from '../context/options.ts';
import { buildEstimates } from '../estimate/build-estimates.ts';
import { evaluationService } from '../evaluation/evaluation-service.ts';
import { buildEvidence } from '../evidence/build-evidence.ts';
import { buildGateway, buildHttp } from '../http/build-servers.ts';
import { buildJobs } from '../jobs/build-jobs.ts';
import { jobLimitsOf } from '../jobs/job-limits.ts';
import { buildJoint, type Joint } from '../joint/build-joint.ts';
import { buildSeatReports } from '../joint/seat-reports.ts';
import { buildLearning, curvesService, type Learning } from '../learn/build-learning.ts';
import { buildEmbeddings } from '../learn/embeddings/build-embeddings.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import { buildPipelines } from '../pipeline/build-pipelines.ts';
import { stagesOn } from '../pipeline/stage-plan.ts';
import type { Bases, BasesOptions } from '../pretrained/bases.ts';
import { basesService, buildBases } from '../pretrained/build-bases.ts';
import { buildPrivacy } from '../privacy/build-privacy.ts';
import { buildReceipts, type Receipts } from '../receipts/build-receipts.ts';
import { buildAnnouncer, buildChunks } from '../replicas/build-chunks.ts';
import { buildReporting, type Reporting } from '../report/build-report.ts';
import type { Service } from '../service.ts';
import { buildServing, type Serving } from '../serving/build-serving.ts';
import { vllmOf } from '../serving/build-vllm.ts';
import { followChain } from '../settlement/follow-chain.ts';
import type { SettlementLink } from '../settlement/link.ts';
import { oneOwner, type Topology } from '../topology.ts';
import { buildUploads } from '../uploads/build-uploads.ts';
import { buildUsers } from '../users/build-users.ts';
import { buildVersions, versionsService } from '../versions/build-versions.ts';
import { buildVoting } from '../versions/build-voting.ts';
import type { Versions } from '../versions/versions.ts';
import { reputationService } from '../volume/reputation-file.ts';
import { watchVolume } from '../volume/watch-volume.ts';
import { buildWorkers } from '../workers/build-workers.ts';
import { buildForgeries } from '../workers/forgery/build-forgeries.ts';
import type { World } from '../world.ts';
import { buildNetwork } from './build-network.ts';

/** What a process does besides fetching, storing and serving certified versions. */
export interface Role {
  readonly trains: boolean;
  /** Needs the signer. */
  readonly votes: boolean;
}

export const ROLES = {
  validator: { trains: true, votes: true },
  server: { trains: false, votes: false },
} as const satisfies Record<string, Role>;

/** Builds the services of a role, and starts none. What has to be closed even so is left in `opened`. @throws StartError */
export async function buildServices(options: ValidatorOptions, world: World, role: Role, opened: AsyncDisposableStack) {
  // Services depend on each other: what is built later is passed as a function.
  const services = (): readonly Service[] => Object.values(list).filter((service) => service !== undefined);
  const tasks: Tasks = { get: (uid) => learning?.tasks.get(uid), list: () => learning?.tasks.list() ?? [] };
  const onNews = (): void => reporting.reportNow();
  const onCertified = (): void => {
    receipts.onCertified();
    onNews();
  };
  const topology = (): Topology => (context.charter()?.joint === undefined ? alone : joint.topology);
  const limitsOf: ValidatorContext['limitsOf'] = (uid) => jobLimitsOf(context.charter(), uid);
  const settling: SettlementLink = {};

  const { context, charters } = await openContext(options, world, { topology, limitsOf }, opened);
  const { state, roster, neighbours } = context;
  const alone = oneOwner(roster, neighbours);
  const voting = role.votes ? buildVoting(context, () => versions, opened) : undefined;
  const chunks = buildChunks(context, { versions: () => versions, bases: () => bases, services, onNews }, opened);
  const stagesOf: BasesOptions['stagesOf'] = (model) => stagesOn(context.charter(), model, context.overlay.peerId);
  const joint: Joint = buildJoint(context, chunks.holdings, (uid, age) => versions.advanceSeat(uid, age));
  const bases: Bases = buildBases(context, { ...chunks, stagesOf }, onNews, opened);
  const adapters = buildAdapters(context, bases, onNews, opened);
  const versions: Versions = buildVersions(context, chunks, { voting, task: tasks.get, services, onCertified });
  const core = { services, tasks, chunks, bases, versions, stored: versions.stored, onNews };
  const uploads = role.trains ? await buildUploads(context, opened) : undefined;
  const embeddings = role.trains ? buildEmbeddings(context) : undefined;
  const learning: Learning | undefined =
    uploads &&
    embeddings &&
    buildLearning(context, { ...core, embeddings: embeddings.keeperOf, bases: adapters.bases, uploads: uploads.open });

  const pipelines = buildPipelines(context, bases, tasks, onNews);
  const evidence = await buildEvidence(context, tasks, onNews);
  const { accusations } = evidence;
  const audits = await buildAudits(context, { ...core, accusations, settling });
  const forgeries = learning && (await buildForgeries(context, core));
  const users = await buildUsers(context, tasks);
  const vllm = vllmOf(context, bases);
  const serving: Serving = buildServing(context, {
    ...core,
    bases: adapters.bases,
    engineOf: (model, cache) =>
      model.spec.pipeline === undefined
        ? (vllm?.engineOf(model, cache) ?? localEngine(cache))
        : pipelineEngine(cache, () => pipelines.of(model.uid)),
    sidecarQueue: vllm?.queue,
    receipts: () => receipts,
  });
  const seat = buildSeatReports(context, joint, { isDone: (uid) => learning?.isDone(uid) === true, evidence, onNews });
  const reporting: Reporting = buildReporting(context, { ...core, serving, publish: seat.publish });
  // After `reporting`, since the versions that it loads are news.
  const receipts: Receipts = await buildReceipts(context, { ...core, serving, accusations });

  // They stop from the bottom up: first what trains and votes, then what saves its state, then the servers, then the network.
  const list = {
    network: buildNetwork(context, tasks),
    volume: watchVolume(context),
    votingSets: { onCharter: (charter) => context.votingSets.follow(charter) } satisfies Service,
    joint,
    chunks,
    uploads,
    announcer: buildAnnouncer(context, chunks, { tasks: tasks.list, versions, bases, wanted: users.wanted }),
    reporting,
    seat,
    evidence,
    pipelines,
    vllm,
    serving,
    evaluation: evaluationService({ ...core, models: () => context.charter()?.models ?? [], clock: systemClock }),
    http: buildHttp(context, { ...core, curves: learning?.curves, reporting, serving }),
    gateway: buildGateway(context, chunks, uploads),
    reputation: reputationService(state.reputation, state.reputationFile, context.problems),
    curves: learning && curvesService(context, learning.curves),
    receipts,
    bases: basesService(bases),
    estimates: buildEstimates(context, bases),
    adapters,
    voting,
    versions: versionsService(context, versions),
    embeddings,
    learning,
    jobs: buildJobs(context, { ...core, settling, isShared: joint.isShared }),
    privacy: buildPrivacy(context, tasks, versions),
    backup: learning && buildBackup(context, core),
    users,
    forgeries,
    workers: learning && forgeries && (await buildWorkers(context, { ...core, forgeries, isDone: learning.isDone })),
    audits,
    settlement:
      learning &&
      voting &&
      forgeries &&
      followChain(context, { ...core, learning, voting, accusations, forgeries, settling }),
  };
  return { context, charters, services: list };
}
