/** The services of a validator. No other file of the core imports a feature. */

import { EventEmitter } from 'node:events';
import { systemClock } from '../../lib/base/index.ts';
import { localEngine, pipelineEngine } from '../../ml/inference/index.ts';
import { Holdings } from '../../network/chunks/index.ts';
import { TrafficMeter } from '../../network/overlay/index.ts';
import { buildAdapters } from '../adapters/build-adapters.ts';
import { buildAudits } from '../audit/build-audits.ts';
import { buildBackup } from '../backup/build-backup.ts';
import { buildCode, type Code } from '../code/build-code.ts';
import { buildCodePort, type CodePort } from '../code/build-port.ts';
import { buildPredictors } from '../code/serving/build-predictors.ts';
import { openContext, type ValidatorContext } from '../context/context.ts';
import type { ValidatorOptions } from '../context/options.ts';
import { ServiceRegistry } from '../context/service-registry.ts';
import { buildEstimates } from '../estimate/build-estimates.ts';
import { evaluationService } from '../evaluation/evaluation-service.ts';
import { buildEvidence } from '../evidence/build-evidence.ts';
import { buildHistory } from '../history/build-history.ts';
import { buildGateway, buildHttp } from '../http/build-servers.ts';
import { buildJobs } from '../jobs/build-jobs.ts';
import { jobLimitsOf } from '../jobs/job-limits.ts';
import { attachedWeights } from '../joint/attached-weights.ts';
import { buildJoint } from '../joint/build-joint.ts';
import { buildSeatReports } from '../joint/seat-reports.ts';
import { buildTrafficLedger } from '../joint/traffic-ledger.ts';
import { buildLearning, curvesService } from '../learn/build-learning.ts';
import { buildEmbeddings } from '../learn/data/embeddings/build-embeddings.ts';
import { ModelTasks } from '../learn/model-tasks.ts';
import { buildPipelines } from '../pipeline/build-pipelines.ts';
import { stagesOn } from '../pipeline/stage-plan.ts';
import type { BasesOptions } from '../pretrained/bases.ts';
import { basesService, buildBases } from '../pretrained/build-bases.ts';
import { buildPrivacy } from '../privacy/build-privacy.ts';
import { buildAnswerChecks } from '../receipts/build-answer-checks.ts';
import { buildReceipts } from '../receipts/build-receipts.ts';
import { buildRefusals } from '../refusals/build-refusals.ts';
import { buildAnnouncer } from '../replicas/build-announcer.ts';
import { buildChunks } from '../replicas/build-chunks.ts';
import { buildInventory } from '../replicas/build-inventory.ts';
import { buildReplicas } from '../replicas/build-replicas.ts';
import { buildStoredVersions } from '../replicas/build-stored-versions.ts';
import { GoneVersions } from '../replicas/gone-versions.ts';
import { buildReporting } from '../report/build-report.ts';
import { modelSeriesService } from '../report/metrics-refresh.ts';
import { buildServing } from '../serving/build-serving.ts';
import { vllmOf } from '../serving/build-vllm.ts';
import { followChain } from '../settlement/follow-chain.ts';
import type { WorkEventMap } from '../settlement/work-events.ts';
import { buildUploads } from '../uploads/build-uploads.ts';
import { buildUsers } from '../users/build-users.ts';
import { buildVersions, versionsService } from '../versions/build-versions.ts';
import { buildVoting } from '../versions/build-voting.ts';
import { openVotingSets, votingSetsService } from '../versions/build-voting-sets.ts';
import { reputationService } from '../volume/reputation-file.ts';
import { watchVolume } from '../volume/watch-volume.ts';
import { buildWorkers } from '../workers/build-workers.ts';
import { buildForgeries } from '../workers/forgery/build-forgeries.ts';
import { recentVersions } from '../workers/recent-versions.ts';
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

/**
 * Builds the services of a role, and starts none. Each gets the context and those services above it that it calls. What a service has to
 * tell one that is built later goes through events.
 * @param opened takes what has to be closed even if no service is started
 * @throws StartError
 */
export async function buildServices(options: ValidatorOptions, world: World, role: Role, opened: AsyncDisposableStack) {
  // The context. Joint networks decide who trains and votes, and jobs what a model may use.
  const traffic = new TrafficMeter(attachedWeights);
  const { context: core, charters } = await openContext(options, world, opened, traffic);
  const { state, charter, overlay } = core;
  const holdings = new Holdings(state.chunks);
  opened.defer(() => holdings.close());
  const joint = buildJoint({ ...core, holdings });
  const registry = new ServiceRegistry();
  const context: ValidatorContext = {
    ...core,
    topology: joint.topology,
    limitsOf: (uid) => jobLimitsOf(charter(), uid),
    services: registry.all,
  };

  // Storage.
  const votingSets = await openVotingSets(context, opened);
  const chunks = buildChunks({ ...context, holdings }, opened);
  const gone = new GoneVersions(world.monotonic);
  const stored = buildStoredVersions({ ...context, chunks, gone });
  const inventory = buildInventory({ ...context, chunks, stored, gone });
  const stagesOf: BasesOptions['stagesOf'] = (model) => stagesOn(charter(), model, overlay.peerId);
  const allUploads = await buildUploads(context, opened);
  // A server has only the uploads of the code that it serves.
  const uploads = role.trains ? allUploads : undefined;
  const bases = buildBases({ ...context, fetcher: chunks.fetcher, stagesOf, uploads: uploads?.open }, opened);
  const adapters = buildAdapters({ ...context, bases, uploads: uploads?.open }, opened);
  const replicas = buildReplicas({ ...context, chunks, stored, bases });

  // Votes and training.
  const tasks = new ModelTasks(context.log);
  const voting = role.votes ? buildVoting(context, opened) : undefined;
  const isDone = (uid: string): boolean => learning?.isDone(uid) === true;
  const hasStopped = (uid: string): boolean => learning?.hasStopped(uid) === true;
  const versions = buildVersions({ ...context, chunks, stored, tasks, voting, votingSets, hasStopped });
  const embeddings = role.trains ? buildEmbeddings(context) : undefined;
  const learning =
    uploads &&
    embeddings &&
    voting &&
    buildLearning({
      ...context,
      voting,
      tasks,
      versions,
      bases: adapters.bases,
      uploads: uploads.open,
      embeddings: embeddings.keeperOf,
      ofTraining: (uid) => code?.ofTraining(uid) ?? {},
    });
  const privacy = buildPrivacy({ ...context, tasks, versions });
  const { takeSteps } = privacy;
  const code: Code | undefined =
    learning &&
    buildCode({
      ...context,
      tasks,
      versions,
      portProblem: () => codePort.problem(),
      isTrained: learning.isTrained,
      takeSteps,
    });
  const predictors = buildPredictors({ ...context, tasks, stored });
  const codePort: CodePort = buildCodePort({ ...context, code, predictors, uploads: allUploads.open });
  const pipelines = buildPipelines({ ...context, bases, tasks });
  const users = await buildUsers({ ...context, tasks });

  // Checking work, and paying for it.
  const work = new EventEmitter<WorkEventMap>();
  const evidence = await buildEvidence({ ...context, tasks });
  const { accusations } = evidence;
  const audits = await buildAudits({ ...context, tasks, stored, accusations, work });
  const forgeries = learning && (await buildForgeries({ ...context, tasks, bases, stored }));
  const workers = forgeries && (await buildWorkers({ ...context, tasks, bases, forgeries, isDone }));
  const settlement =
    learning &&
    voting &&
    forgeries &&
    followChain({ ...context, tasks, learning, versions, voting, chunks, accusations, forgeries, work });
  const jobs = buildJobs({ ...context, tasks, versions, chunks, work, settlement, isShared: joint.isShared });

  // Serving.
  const receipts = await buildReceipts({ ...context, chunks, stored });
  const vllm = vllmOf({ ...context, bases });
  const serving = buildServing({
    ...context,
    stored,
    tasks,
    receipts,
    bases: adapters.bases,
    engineOf: (model, cache) =>
      model.spec.pipeline === undefined
        ? (vllm?.engineOf(model, cache) ?? localEngine(cache))
        : pipelineEngine(cache, () => pipelines.of(model.uid)),
    sidecarQueue: vllm?.queue,
    codePods: predictors,
  });
  const answerChecks = buildAnswerChecks({ ...context, tasks, serving, accusations });

  // Telling others.
  const announcer = buildAnnouncer({
    ...context,
    chunks,
    versions,
    bases,
    tasks: () => tasks.list(),
    wanted: users.wanted,
  });
  const seat = buildSeatReports({ ...context, joint, evidence, isDone });
  const reporting = buildReporting({ ...context, chunks, versions, tasks, bases, serving, publish: seat.publish });
  const http = buildHttp({
    ...context,
    chunks,
    replicas: replicas.replicas,
    tasks,
    curves: learning?.curves,
    versions,
    votingSets,
    reporting,
    serving,
  });

  // They start, and get each charter, from the top down. They stop from the bottom up: first what trains and votes, then what saves its
  // state, then the servers, then the network.
  const services = {
    // Before the network, so that it saves the last bytes.
    traffic: buildTrafficLedger({ ...context, traffic, isSeat: joint.seating.isSeat }),
    network: buildNetwork({ ...context, tasks }),
    // Before all that store something, since it takes the size of the volume from the charter.
    volume: watchVolume(context),
    votingSets: votingSetsService(votingSets),
    joint,
    // Before all that ask which version answers.
    history: buildHistory({ ...context, chunks, replicas, versions, tasks }),
    replicas,
    inventory,
    uploads: allUploads,
    announcer,
    reporting,
    seat,
    evidence,
    pipelines,
    vllm,
    // Before the servers, whose last requests need the serving pods.
    codePort,
    predictors,
    serving,
    evaluation: evaluationService({ tasks, stored, models: () => charter()?.models ?? [], clock: systemClock }),
    http,
    modelSeries: modelSeriesService(context.metrics, charter),
    gateway: buildGateway({ ...context, baseReplicas: replicas.baseReplicas }),
    reputation: reputationService(state.reputation, state.reputationFile, context),
    curves: learning && curvesService(context, learning.curves),
    answerChecks,
    receipts,
    bases: basesService(bases, context.world),
    estimates: buildEstimates({ ...context, bases }),
    adapters,
    voting,
    versions: versionsService(context, versions),
    embeddings,
    // Before learning, whose tasks need its pods.
    code,
    learning,
    refusals: learning && buildRefusals({ ...context, tasks, versions }),
    jobs,
    privacy,
    backup: learning && buildBackup({ ...context, stored }),
    users,
    forgeries,
    workers,
    recentVersions: workers && recentVersions({ ...context, chunks, stored }),
    audits,
    settlement,
  };
  registry.register(services);
  return { context, charters, services };
}
