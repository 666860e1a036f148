import path from 'node:path';
import { type CommonRoundsStatus, hasSecureSum } from '../../api/index.ts';
import type { OnDataProgress, OpenUpload } from '../../ml/data/index.ts';
import { CheckpointStore, type TrainingSlot } from '../../ml/learning/index.ts';
import type { Charter, CharterModel } from '../../network/membership/index.ts';
import { hasData, startAgeOf, type TrainingModel } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { askWithoutDecoding } from '../../network/protocol/index.ts';
import { trustInModels } from '../../network/trust/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { LEARN_PROTOCOL, LEARN_WAIT_MS, transferMs } from '../member-protocols.ts';
import { reachOf } from '../model-limits.ts';
import type { BaseSource } from '../pretrained/types.ts';
import { slotOf } from '../roster.ts';
import type { Service } from '../service.ts';
import { allGates, type TrainingGate } from '../training-gate.ts';
import type { CertifiedVersions } from './certified-versions.ts';
import type { EmbeddingKeepers } from './data/embeddings/build-embeddings.ts';
import { loadFiles, loadFilesOfCode, watchFiles } from './data/load-files.ts';
import { ownFilesOf } from './data/own/own-files.ts';
import { buildSplits } from './data/split/build-splits.ts';
import { buildVetting } from './data/vetting.ts';
import { buildCommonLoops, type CommonLoopComponents } from './loops/common-rounds/build-common-loops.ts';
import { RoundHistories } from './loops/common-rounds/history/round-histories.ts';
import { buildPace } from './loops/pace/build-pace.ts';
import { LearningCurves } from './measuring/learning-curves.ts';
import { ModelTask } from './model-task.ts';
import type { ModelTasks } from './model-tasks.ts';
import { buildRuns } from './run/build-runs.ts';
import { runTagOf } from './run/plan-run.ts';
import { serveStudy } from './serve-study.ts';
import { earlyStopping } from './stopping/early-stopping.ts';
import { epochsGate, withTrainedAge } from './stopping/epochs.ts';
import { TrainingPause } from './stopping/pause-training.ts';
import { awaitsNewest, outcomeOf } from './stopping/run-outcome.ts';
import type { ModelTaskOptions } from './task-options.ts';

/** As often as models are evaluated. */
const LOOK_MS = 2_000;

/** The components that train the models of the charter. */
export interface Learning extends Service {
  readonly pause: TrainingPause;
  readonly curves: LearningCurves;
  /** See ModelReport.isDone. */
  readonly isDone: (uid: string) => boolean;
  /** Whether training is done, has completed its epochs, or is paused at its target. */
  readonly hasStopped: (uid: string) => boolean;
  /** Whether code has nothing left to train or to measure. */
  readonly isTrained: (model: CharterModel) => boolean;
}

export interface LearningComponents
  extends Pick<
    ValidatorContext,
    | 'options'
    | 'world'
    | 'log'
    | 'backend'
    | 'state'
    | 'overlay'
    | 'charter'
    | 'roster'
    | 'neighbours'
    | 'topology'
    | 'limitsOf'
    | 'metrics'
    | 'problems'
    | 'events'
    | 'idleness'
    | 'services'
  > {
  readonly versions: CertifiedVersions;
  /** They are built first, since versions are made from them. Only this service starts and stops them. */
  readonly tasks: ModelTasks;
  readonly voting: CommonLoopComponents['voting'];
  readonly bases: BaseSource;
  readonly uploads: OpenUpload;
  readonly embeddings: EmbeddingKeepers;
  /** See Code.ofTraining. */
  readonly ofTraining: (uid: string) => Readonly<Record<string, number>>;
}

export function buildLearning(components: LearningComponents): Learning {
  const { state, overlay, roster, topology, world, log, tasks, versions, services } = components;
  const splits = buildSplits(components, versions.stored);
  const options = { ...modelTaskOptions(components), split: splits.keeperOf };
  // A seat trains until the other owners have reached the target too. Nobody waits for a convicted validator.
  const trainers = (uid: string) =>
    topology()
      .trainers(uid)
      .map(({ peerId }) => peerId)
      .filter((peer) => peer === overlay.peerId || !state.reputation.isConvicted(peer));
  const pause = new TrainingPause({
    tasks,
    others: (uid) => trainers(uid).flatMap((peer) => (peer === overlay.peerId ? [] : [options.reportOf?.(peer, uid)])),
    outcome: ({ uid }) => outcomeOf(tasks.get(uid), versions),
    certifiedAge: (uid) => versions.stored.certified(uid)[0]?.age ?? 0,
    onChange: () => components.events.emit('news'),
    log,
  });
  components.events.on('measured', () => pause.look());
  const plateau = earlyStopping(components, tasks, versions.stored);
  const epochs = epochsGate({
    task: (uid) => tasks.get(uid),
    ages: (uid) => topology().ages(uid, overlay.peerId),
    manifest: (uid) => (versions.stored.needsNewVersion(uid) ? undefined : versions.stored.newest(uid)?.manifest),
    certifyAt: (uid, height) => versions.certifyLast(uid, height),
  });
  const isFinal = (uid: string): boolean => tasks.get(uid)?.loop?.common?.isFinal === true;
  const commonEnd: TrainingGate = { state: (uid) => (isFinal(uid) ? 'paused' : 'train'), isDone: isFinal };
  const needsNoTraining = (uid: string): boolean =>
    epochs.hasEnded(uid) || [pause, plateau, commonEnd].some((one) => one.state(uid) === 'paused');
  // The operator then deletes the training pods, without which nothing can be measured.
  const isTrained = (model: CharterModel): boolean => needsNoTraining(model.uid) && versions.reports.isComplete(model);
  const hasEnded = (model: CharterModel): boolean => {
    const { uid, spec } = model;
    if (spec.code === undefined) return epochs.hasEnded(uid);
    return isTrained(model) && !services().some((service) => service.holdsEnd?.(uid));
  };
  const isSuspended = (uid: string): boolean => tasks.get(uid)?.model.spec.suspend === true;
  const suspension: TrainingGate = { state: (uid) => (isSuspended(uid) ? 'paused' : 'train') };
  const resumption: TrainingGate = {
    state(uid) {
      const task = tasks.get(uid);
      return task !== undefined && awaitsNewest(task, versions.stored) ? 'blocked' : 'train';
    },
  };
  const gate = allGates(() => [
    epochs,
    commonEnd,
    suspension,
    plateau,
    pause,
    resumption,
    ...services().flatMap((service) => service.gate ?? []),
  ]);
  const describeRest = ({ uid, spec }: CharterModel): Partial<ModelReport> => {
    const task = tasks.get(uid);
    if (task === undefined) return {};
    // Code is at rest only once its run is finished, and its training pod is no longer needed.
    const hasStopped = spec.code === undefined && needsNoTraining(uid);
    const hasOwnVolume = task.ownData !== undefined && components.options.ownData !== undefined;
    return {
      ...((isSuspended(uid) || hasStopped || gate.isOver(uid)) && { isAtRest: true }),
      ...pause.report(uid),
      ...(task.loop?.common && { commonRounds: roundsReport(task.loop.common.status, needsNoTraining(uid)) }),
      ...(task.isResuming && versions.stored.hasHadVersion(task.model) && { isResuming: true }),
      ...((task.sameData.mayChange || hasOwnVolume) && { watchesData: true }),
    };
  };
  const describe: Service['modelReport'] = (model) => ({
    ...(hasEnded(model) && { hasEnded: true }),
    ...describeRest(model),
  });
  const pace = buildPace({ ...components, gate, trainers, isAtPlateau: plateau.isAtPlateau });
  const onUnreadable = (file: string, err: unknown): void => log.warn({ file, err }, 'cannot be read and is left out');
  const curves = new LearningCurves({
    file: state.curve,
    tasks: () => tasks.list(),
    ofTraining: components.ofTraining,
    now: world.now,
    onUnreadable,
    disk: world.disk,
  });
  const histories = new RoundHistories({
    file: (uid) => path.join(path.dirname(state.curve(uid)), 'rounds.json'),
    onUnreadable,
    disk: world.disk,
  });
  const saveHistories = () => components.problems.writing('rounds', () => histories.save());
  const commonLoop = buildCommonLoops({ ...components, gate, histories });
  const create = (model: TrainingModel, slot: TrainingSlot): ModelTask => {
    const hooks = services().flatMap((service) => service.learnerHooks ?? []);
    const { ids: members, peers: neighbours } = roster.trainersOf(model.uid);
    return new ModelTask(model, slot, { ...options, ...pace, members, neighbours, gate, hooks, commonLoop });
  };
  const onCharter = (charter: Charter): Promise<void> => {
    splits.follow(charter);
    histories.keepOnly(charter.models.map(({ uid }) => uid));
    const models = charter.models.filter(hasData).filter(({ uid }) => roster.trainersOf(uid).self() !== undefined);
    const slotIn = (uid: string): TrainingSlot => {
      const trained = models.find((model) => model.uid === uid)?.trained;
      return { ...slotOf(roster.trainersOf(uid).validators(), overlay.peerId), ...(trained && { trained }) };
    };
    return tasks.follow({ models, slotOf: slotIn, create, isOver: gate.isOver });
  };
  return {
    pause,
    curves,
    isTrained,
    isDone: gate.isDone,
    hasStopped: (uid) => gate.isDone(uid) || epochs.hasEnded(uid) || pause.state(uid) === 'paused',
    onCharter,
    modelReport: describe,
    modelStatus: describe,
    loops: [
      { what: 'update learning curves', everyMs: LOOK_MS, run: () => curves.look() },
      { what: 'decide whether to pause training', everyMs: LOOK_MS, run: () => pause.look() },
      { what: 'save the history of rounds', everyMs: LOOK_MS, run: saveHistories },
    ],
    routes: (http) => serveStudy(http, { charter: components.charter, tasks, histories }),
    stop: () => tasks.stop().then(saveHistories),
  };
}

/** Members pause at slightly different moments. One that has begun another round then needs no answer to it. */
function roundsReport(status: CommonRoundsStatus, isPaused: boolean): CommonRoundsStatus {
  const { waitingFor: _waitingFor, lacksQuorum: _lacksQuorum, ...progress } = status;
  return isPaused ? progress : status;
}

export function curvesService({ problems }: Pick<LearningComponents, 'problems'>, curves: LearningCurves): Service {
  const save = () => problems.writing('curves', () => curves.save());
  return { loops: [{ what: 'save learning curves', everyMs: 30_000, run: save }], stop: save };
}

/** Real data, real training workers, and neighbours over the overlay. */
function modelTaskOptions(components: LearningComponents): Omit<ModelTaskOptions, 'aged' | 'members' | 'neighbours'> {
  const { options, backend, state, overlay, charter, neighbours, topology, metrics, problems, world, log } = components;
  const { versions, bases, uploads, embeddings } = components;
  const { reputation } = state;
  const configMapCidOf = (uid: string) => charter()?.models.find((model) => model.uid === uid)?.configMapCid;
  const files = { ...options, uploads, configMapCidOf };
  const filesOf = (model: TrainingModel, signal: AbortSignal, onProgress?: OnDataProgress) => {
    const limits = components.limitsOf(model.uid);
    const reach = reachOf(charter(), model.uid, limits);
    return loadFiles(model, { ...files, onProgress, limits, reach }, signal);
  };
  /** What a message says about its weights. No loop of a masked model sends one, and a mistake must not make it do so. */
  const headOf = ({ uid, spec }: Pick<TrainingModel, 'uid' | 'spec'>, rows: number | undefined) => {
    if (hasSecureSum(spec)) throw new RangeError('A model with learning.secureSum sends no plain weights.');
    const digests = components.tasks.get(uid)?.run?.sha256;
    return { model: uid, ...(rows !== undefined && { rows }), ...(digests && { run: runTagOf(digests) }) };
  };
  return {
    loadData: async (model, signal, onProgress) => {
      if (model.spec.code !== undefined)
        return loadFilesOfCode(model, { ...files, reach: reachOf(charter(), model.uid, undefined) }, signal);
      const base = model.spec.architecture.pretrained && (await bases.ready(model, signal));
      return { ...(await filesOf(model, signal, onProgress)), base, embeddings: embeddings(model, signal) };
    },
    watchData(model) {
      const reach = reachOf(charter(), model.uid, components.limitsOf(model.uid));
      return watchFiles(model, { ...files, reach }, world.monotonic);
    },
    ownFiles: (model) =>
      ownFilesOf(model, {
        ...options,
        load: (signal) => filesOf(model, signal),
        folder: state.checkpoints(model.uid),
        disk: world.disk,
      }),
    createLearner(init) {
      const limits = components.limitsOf(init.model.uid);
      return world.createLearner({
        ...init,
        ...(limits && { limits: limits.data, maxWeights: limits.maxWeights }),
        spent: (operation, seconds) => metrics.learnerCpuSeconds.inc({ model: init.model.name, operation }, seconds),
      });
    },
    backend,
    scratch: options.scratch,
    checkpoints: ({ uid, name }) =>
      new CheckpointStore(state.checkpoints(uid), {
        fs: world.disk,
        log: (level, message, fields) => log[level]({ ...fields, model: name }, message),
        onUnusable: () => metrics.checkpoints.inc({ model: name, outcome: 'unusable' }),
      }),
    async catchUp(model, age, signal) {
      const certified = await versions.catchUp(model, age, signal);
      if (certified === undefined || (model.spec.learning.epochs ?? model.spec.code) === undefined) return certified;
      return withTrainedAge(certified, age, topology().ages(model.uid, overlay.peerId));
    },
    startAge(uid) {
      const model = charter()?.models.find((one) => one.uid === uid);
      return model === undefined ? 0 : startAgeOf(model);
    },
    runs: buildRuns(components, versions.stored),
    vetting: buildVetting({ self: overlay.peerId, topology, monotonic: world.monotonic, sleep: world.sleep }),
    self: overlay.peerId,
    ages: (uid, sender) => topology().ages(uid, sender),
    seat: {
      view: () => topology().seatView(),
      ownerOf: (peer) => topology().ownerOf(peer),
      provenAge: (uid) => topology().provenAge(uid, versions.latest(uid)?.age ?? 0),
    },
    reports: (uid) => neighbours.reportsOf(uid),
    reportOf(peer, uid) {
      const { models } = topology().report(peer) ?? {};
      return models?.find((one) => one.uid === uid);
    },
    // Other owners and pay rely on the figures of each validator.
    sharesEvaluations: () => (charter()?.joint ?? charter()?.chain) === undefined,
    onFirstFigures: () => components.events.emit('news'),
    onFinished: () => components.events.emit('finished'),
    trust: (peer) => trustInModels(reputation, peer, topology().peers()),
    isConvicted: (peer) => reputation.isConvicted(peer),
    send: async (peer, model, frame, signal, rows) => {
      const request = { ...headOf(model, rows), frame };
      const timeoutMs = LEARN_WAIT_MS + transferMs(frame.byteLength);
      await askWithoutDecoding(overlay, peer, LEARN_PROTOCOL, request, { signal, timeoutMs });
    },
    judged: (peer, gain) => reputation.mergeEffect(peer, gain),
    onVerdict: (uid, peer, isAccepted) => components.events.emit('weightsJudged', uid, peer, isAccepted),
    random: world.random,
    // A validator is idle only while all its models are at rest, so this slows no training.
    sleep: components.idleness.sleep,
    monotonic: world.monotonic,
    now: world.now,
    metrics,
    problems,
    log,
  };
}
