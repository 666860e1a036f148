import { randomBytes } from 'node:crypto';
import type { OnDataProgress } from '../../data/index.ts';
import { CheckpointStore } from '../../learning/index.ts';
import { hasData, jobOf, type TrainingModel } from '../../membership/index.ts';
import type { Pipeline } from '../../pipeline/index.ts';
import { trustInModels } from '../../trust/index.ts';
import type { AuditStore } from '../audit/audit-store.ts';
import { reachOf } from '../downloads/reach.ts';
import { jobLimitsOf } from '../jobs/job-limits.ts';
import { JobTraining } from '../jobs/job-training.ts';
import { encodeLearn, LEARN_PROTOCOL } from '../member-protocols.ts';
import type { Pipelines } from '../pipeline/build-pipelines.ts';
import type { BaseSource } from '../pretrained/types.ts';
import { StepLeases } from '../privacy/step-leases.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import { slotOf } from '../roster.ts';
import type { Service } from '../service.ts';
import type { SettlementLink } from '../settlement/link.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { UserRows } from '../users/user-rows.ts';
import type { Versions } from '../versions/versions.ts';
import { stopsEarly } from './early-stopping.ts';
import { buildEmbeddings, type EmbeddingKeepers } from './embeddings/build-embeddings.ts';
import { LearningCurves } from './learning-curves.ts';
import { loadFiles, watchFiles } from './load-files.ts';
import { ModelTask, type ModelTaskOptions } from './model-task.ts';
import { ModelTasks } from './model-tasks.ts';
import { ownFilesOf } from './own/own-files.ts';
import { TrainingPause } from './pause-training.ts';
import { buildSplits } from './split/build-splits.ts';

/** How long a neighbour may take to receive a model. */
const SEND_MS = 10_000;
/** As often as models are evaluated. */
const LOOK_MS = 2_000;

/** The components that train the models of the charter. */
export interface Learning extends Service {
  readonly tasks: ModelTasks;
  readonly pause: TrainingPause;
  readonly curves: LearningCurves;
  /** See ModelReport.isDone. */
  readonly isDone: (uid: string) => boolean;
}

export interface LearningLinks {
  readonly versions: () => Pick<Versions, 'catchUp' | 'advance' | 'latest' | 'stored' | 'reports'>;
  readonly userRows: Pick<UserRows, 'of' | 'dropInvalid'>;
  readonly bases: BaseSource;
  readonly pipelines: Pick<Pipelines, 'of'>;
  readonly chunks: Chunks;
  readonly settling: SettlementLink;
  readonly startRun: AuditStore['startRun'];
}

export function buildLearning(context: ValidatorContext, links: LearningLinks): Learning {
  const { state, overlay, roster, neighbours, otherOwners, world, log } = context;
  const hasStopped = (uid: string): boolean => {
    const task = tasks.get(uid);
    if (task === undefined) return false;
    const { stored } = links.versions();
    const isJoint = overlay.charter?.joint !== undefined;
    const ages = [task.ownData?.findings.age, ...neighbours.reportsOf(uid).map(({ ownDataAge }) => ownDataAge)];
    const newRowsAge = task.ownData && Math.max(...ages.map((age = 0) => age));
    return stopsEarly(task.model.spec, task.run, stored.newest(uid)?.manifest, stored.best(uid), isJoint, newRowsAge);
  };
  /** Tasks whose privacy budget is spent. */
  const spent = new WeakSet<ModelTask>();
  const isDone = (uid: string): boolean =>
    hasStopped(uid) || jobs.isFinished(uid) || tasks.list().some((task) => task.model.uid === uid && spent.has(task));
  const options = modelTaskOptions(
    context,
    links,
    buildEmbeddings(context),
    // Owners can reach their plateau at different times. The versions that show it to the others need our updates too.
    (uid) => pause.isPaused(uid) || jobs.isPaused(uid) || (hasStopped(uid) && !otherOwners.isTraining(uid)),
    (uid) => {
      const task = tasks.get(uid);
      if (task !== undefined) spent.add(task);
    },
  );
  const jobs: JobTraining = new JobTraining({
    charter: () => overlay.charter,
    tasks: () => tasks.list(),
    colleagues: (uid) =>
      roster.voters().flatMap(({ peerId }) => {
        const isColleague = peerId !== overlay.peerId && !state.reputation.isConvicted(peerId);
        const report = isColleague ? (neighbours.report(peerId) ?? otherOwners.report(peerId)) : undefined;
        const model = report?.models.find((one) => one.uid === uid);
        return model === undefined ? [] : { ...model, peerId };
      }),
    settling: links.settling,
    certifyAt: (uid, height) => links.versions().advance(uid, height),
    now: world.now,
    log,
  });
  const aged = (task: ModelTask, isUnclaimed = false): void => {
    jobs.updated(task, isUnclaimed);
    options.aged(task);
  };
  const tasks: ModelTasks = new ModelTasks((model, slot) => new ModelTask(model, slot, { ...options, aged }), log);
  const pause: TrainingPause = new TrainingPause({
    self: overlay.peerId,
    // A seat trains until the other owners have reached the target too. Nobody waits for a convicted validator.
    members: () =>
      [...roster.ids(), ...roster.partners().map(({ peerId }) => peerId)].filter(
        (peer) => peer === overlay.peerId || !state.reputation.isConvicted(peer),
      ),
    report: (peer) => neighbours.report(peer) ?? otherOwners.report(peer),
    tasks: () => tasks.list(),
    certifiedAge: (uid) => links.versions().latest(uid)?.age,
    best: (model) => links.versions().reports.of(model).best,
    monotonic: world.monotonic,
    log,
  });
  const curves = new LearningCurves({
    file: state.curve,
    tasks: () => tasks.list(),
    now: world.now,
    onUnreadable: (file, error) => log.warn({ file, err: error }, 'cannot be read and is left out'),
    disk: world.disk,
  });
  overlay.onCharter((charter) => {
    const models = roster.ids().includes(overlay.peerId) ? charter.models.filter(hasData) : [];
    void tasks.follow(
      models,
      slotOf(roster.validators(), overlay.peerId),
      (uid) => jobOf(charter, uid)?.isClosed === true,
    );
  });
  return {
    tasks,
    pause,
    curves,
    isDone,
    loops: [
      { what: 'update learning curves', everyMs: LOOK_MS, run: () => curves.look() },
      { what: 'decide whether to pause training', everyMs: LOOK_MS, run: () => pause.look() },
      { what: 'finish the versions of jobs', everyMs: 1_000, run: () => jobs.look() },
    ],
    modelReport: ({ uid }) => (tasks.get(uid) && jobs.isPaused(uid) ? { isPaused: true } : {}),
    stop: () => tasks.stop(),
  };
}

export function curvesService({ problems }: ValidatorContext, curves: LearningCurves): Service {
  const save = () => problems.writing('curves', () => curves.save());
  return { loops: [{ what: 'save learning curves', everyMs: 30_000, run: save }], stop: save };
}

/** A step waits as long as a stage has no holder, and so would a task that stops. */
const untilAborted = (pipeline: Pipeline, stopped: AbortSignal): Pick<Pipeline, 'train'> => ({
  train: (pass, signal) => pipeline.train(pass, AbortSignal.any([signal, stopped])),
});

/** Real data, real training workers, and neighbours over the overlay. */
function modelTaskOptions(
  context: ValidatorContext,
  { versions, userRows, bases, pipelines, startRun, settling }: LearningLinks,
  keepers: EmbeddingKeepers,
  isPaused: (uid: string) => boolean,
  onSpent: (uid: string) => void,
): ModelTaskOptions {
  const { options, backend, state, overlay, roster, neighbours, otherOwners, metrics, problems, world, log } = context;
  const { reputation } = state;
  // Not from `world`: two processes with one holder would take the same steps.
  const leases = new StepLeases(() => randomBytes(16).toString('hex'));
  overlay.onCharter(({ models }) => leases.follow(models));
  const filesOf = (model: TrainingModel, signal: AbortSignal, onProgress?: OnDataProgress) => {
    const [limits, reach] = [jobLimitsOf(overlay.charter, model.uid), reachOf(overlay.charter, model.uid)];
    return loadFiles(model, { ...options, onProgress, limits, reach }, signal);
  };
  return {
    loadData: async (model, signal, onProgress) => {
      const base = model.spec.architecture.pretrained && (await bases.ready(model, signal));
      return {
        ...(await filesOf(model, signal, onProgress)),
        base,
        embeddings: keepers(model, signal),
        pipeline: model.spec.pipeline && untilAborted(pipelines.of(model.uid), signal),
      };
    },
    watchData: (model) => watchFiles(model, options, world.monotonic),
    ownFiles: (model) =>
      ownFilesOf(model, {
        ...options,
        load: (signal) => filesOf(model, signal),
        folder: state.checkpoints(model.uid),
        disk: world.disk,
      }),
    createLearner(init) {
      const limits = jobLimitsOf(overlay.charter, init.model.uid);
      return startRun(
        {
          ...init,
          ...(limits && { limits: limits.data, maxWeights: limits.maxWeights }),
          spent: (operation, seconds) => metrics.learnerCpuSeconds.inc({ model: init.model.name, operation }, seconds),
        },
        world.createLearner,
      );
    },
    backend,
    scratch: options.scratch,
    checkpoints: ({ uid, name }) =>
      new CheckpointStore(state.checkpoints(uid), {
        fs: world.disk,
        log: (level, message, fields) => log[level]({ ...fields, model: name }, message),
        onUnusable: () => metrics.checkpoints.inc({ model: name, outcome: 'unusable' }),
      }),
    split: buildSplits(context, () => versions().stored),
    catchUp: (model, age, signal) => versions().catchUp(model, age, signal),
    async newestManifest(uid, signal) {
      const { stored } = versions();
      const newest = stored.certified(uid).find(({ cid }) => state.chunks.has(cid));
      return newest && stored.manifest(newest.cid, signal);
    },
    self: overlay.peerId,
    members: roster.ids,
    neighbours: roster.peers,
    // Seats bring the age of a joint network into their fleet, in which they can be a small minority.
    ages: (uid, sender) => (roster.seats().some(({ peerId }) => peerId === sender) ? [] : neighbours.agesOf(uid)),
    seat: {
      view: roster.seatView,
      ownerOf: roster.ownerOf,
      provenAge: (uid) => otherOwners.provenAge(uid, versions().latest(uid)?.age ?? 0),
      isAnyTraining: (uid) => otherOwners.isTraining(uid),
    },
    reports: (uid) => neighbours.reportsOf(uid),
    trust: (peer) => trustInModels(reputation, peer, roster.allPeers()),
    isConvicted: (peer) => reputation.isConvicted(peer),
    send: async (peer, { uid }, frame, signal) => {
      const limits = { timeoutMs: SEND_MS, maxReplyBytes: 256, signal };
      await overlay.request(peer, LEARN_PROTOCOL, encodeLearn(uid, frame), limits);
    },
    judged: (peer, gain) => reputation.mergeEffect(peer, gain),
    gains: {
      isPaid: (uid) => jobOf(overlay.charter ?? {}, uid)?.pay === 'gain',
      measured: (uid, peer, losses) => settling.current?.merged(uid, peer, losses),
    },
    aged: ({ model: { uid }, progress }) => versions().advance(uid, progress.age),
    isPaused,
    privacy: {
      lease: (uid) => leases.of(uid),
      certifyAt: (uid, height) => {
        onSpent(uid);
        versions().advance(uid, height);
      },
    },
    users: { rows: (uid) => userRows.of(uid), discard: (uid) => userRows.dropInvalid(uid) },
    random: world.random,
    sleep: world.sleep,
    monotonic: world.monotonic,
    now: world.now,
    metrics,
    problems,
    log,
  };
}
