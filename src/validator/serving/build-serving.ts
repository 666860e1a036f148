import { systemClock as clock, defined } from '../../lib/base/index.ts';
import { type Engine, PretrainedCache, type QueueState } from '../../ml/inference/index.ts';
import type { BaseModel } from '../../ml/learning/index.ts';
import {
  answerForwarded,
  type CodePods,
  Demand,
  Drain,
  Forwarder,
  type ForwarderOptions,
  ModelServer,
  type OpenAiRoutesOptions,
  type Sign,
  streamForwarded,
  type Training,
  type VersionStore,
} from '../../ml/serving/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { type ModelReport, reportLimits, requestTag } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { whyElsewhere } from '../duties.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import { steadyBases } from '../pretrained/steady-bases.ts';
import type { BaseSource, BaseState } from '../pretrained/types.ts';
import type { CertifiedVersion } from '../replicas/replicas.ts';
import type { Service } from '../service.ts';
import { Wakeup } from '../wakeup.ts';
import { awaitsFirstVersion } from './first-version.ts';
import { type VersionStoreOptions, versionStoreOf } from './version-store.ts';

/** Time that a validator needs after its start to meet its neighbours, and to check what is on its volume. */
const JOINING_MS = 30_000;

/** The components that answer requests for predictions. */
export interface Serving extends Service {
  readonly stored: VersionStore;
  readonly server: ModelServer;
  readonly forwarder: Forwarder;
  readonly api: OpenAiRoutesOptions & { readonly drain: Drain };
}

/** What a request for a signed answer needs. */
export interface SignedAnswers extends Pick<ForwarderOptions, 'signerOf'> {
  readonly sign: Sign;
  /** Versions that are no longer served, but whose answers can still be repeated. */
  readonly retired: (uid: string) => readonly CertifiedVersion[];
}

export interface ServingComponents
  extends Pick<
    ValidatorContext,
    | 'world'
    | 'log'
    | 'backend'
    | 'state'
    | 'overlay'
    | 'charter'
    | 'roster'
    | 'neighbours'
    | 'topology'
    | 'metrics'
    | 'events'
  > {
  readonly stored: VersionStoreOptions['stored'];
  readonly tasks: Tasks;
  readonly bases: BaseSource;
  readonly engineOf: (model: CharterModel, cache: PretrainedCache) => Engine;
  readonly sidecarQueue?: (() => QueueState | undefined) | undefined;
  readonly codePods: CodePods;
  readonly receipts: SignedAnswers;
}

export function buildServing(components: ServingComponents): Serving {
  const { tasks, bases, engineOf, receipts, events } = components;
  const { backend, overlay, charter, roster, topology, neighbours, state, metrics, world, log } = components;
  const models = () => charter()?.models ?? [];
  const stored = versionStoreOf({
    stored: components.stored,
    retired: (uid) => receipts.retired(uid),
    certifiedAge: (uid) => state.certificates.list(uid)[0]?.age ?? 0,
    otherTrainers: (uid) =>
      roster
        .trainersOf(uid)
        .others()
        .map(({ peerId }) => peerId),
    neighbours,
    clock,
  });
  const wakeup = new Wakeup(world.sleep);
  events.on('certified', () => wakeup.wake());
  events.on('measured', () => wakeup.wake());
  events.on('servingPods', () => wakeup.wake());
  const cache = world.createModelCache({ backend, clock, log });
  const pretrained = new PretrainedCache({
    backend,
    clock,
    log,
    sidecarQueue: components.sidecarQueue,
    onBatch: (inputs) => metrics.batchInputs.observe(inputs),
  });
  const peers = () => roster.withServers.peers().filter((peer) => !state.reputation.isConvicted(peer));
  const reportOf = (peer: string, uid: string) => neighbours.report(peer)?.models.find((one) => one.uid === uid);
  const isServedByPeer = (uid: string): boolean => peers().some((peer) => reportOf(peer, uid)?.serves !== undefined);
  const baseState = steadyBases(bases, models);
  const startedAt = clock.monotonic();
  const drain = new Drain(clock, () => models().some(({ spec }) => spec.architecture.pretrained !== undefined));
  const loadOf = (model: CharterModel): NonNullable<ModelReport['load']> => {
    const { running, waiting, capacity } = pretrained.load;
    const open = model.spec.task === 'generation' ? running + waiting : 0;
    return { isLoaded: server.isInUse(model), open, isFull: open >= capacity };
  };
  const forwarder = new Forwarder({
    overlay,
    peers,
    isForeign: (peer) => topology().ownerOf(peer) !== undefined,
    // Both came with release 0.5.0.
    tokenizes: (peer) => neighbours.report(peer)?.keepsHistory === true,
    signerOf: (peer) => receipts.signerOf(peer),
    reportOf,
    store: stored,
    clock,
    random: world.random,
    log,
  });
  const server: ModelServer = new ModelServer({
    models,
    store: stored,
    whyElsewhere: (model, needsReceipt) => whyElsewhere(roster, model, needsReceipt),
    training: (uid) => trainingOf(tasks.get(uid)),
    forward: (...call) => forwarder.forward(...call),
    forwardIfCheaper: (model, call) =>
      forwarder.forwardIfCheaper(model, call, { serves: server.serves(model.uid), load: loadOf(model) }),
    isExpected: ({ uid, base, certified }) =>
      ((base ?? certified) !== undefined && clock.monotonic() - startedAt < JOINING_MS) ||
      (server.serves(uid) === undefined && isServedByPeer(uid)),
    isPendingElsewhere: ({ uid }) => peers().some((peer) => reportOf(peer, uid)?.isServingPending === true),
    onLoaded: () => wakeup.wake(),
    sign: (answer) => receipts.sign(answer),
    cache,
    codePods: components.codePods,
    pretrained: {
      base: (uid) => baseOf(baseState({ uid })),
      engineOf: (model) => engineOf(model, pretrained),
      usage: {
        tokens: (model, input, output) => {
          metrics.tokens.inc({ model, kind: 'input' }, input);
          metrics.tokens.inc({ model, kind: 'output' }, output);
        },
        firstToken: (model, seconds) => metrics.firstTokenSeconds.observe({ model }, seconds),
      },
      random: world.random,
    },
    clock,
    log,
  });
  const demand = new Demand({
    answer: (model, call) => server.answer(model, call),
    model: (uid) => models().find((model) => model.uid === uid),
    isUnserved: (model) =>
      (model.spec.pipeline !== undefined || whyElsewhere(roster, model, false) !== undefined) &&
      server.serves(model.uid) === undefined &&
      !isServedByPeer(model.uid),
    isDraining: () => drain.isDraining,
    onRequested: () => events.emit('news'),
    clock,
  });
  answerForwarded(overlay, (uid, call) => server.answerForwarded(uid, call), drain);
  streamForwarded(overlay, (uid, call) => server.streamForwarded(uid, call), drain);
  const loadingSince = new WeakMap<ModelTask, number>();
  const awaitsVersion = (task: ModelTask): boolean => {
    const since = loadingSince.get(task) ?? clock.monotonic();
    loadingSince.set(task, since);
    return awaitsFirstVersion(task.model, {
      isServedHere: whyElsewhere(roster, task.model, false) === undefined,
      hasHadVersion: components.stored.hasHadVersion(task.model),
      startedForMs: clock.monotonic() - since,
    });
  };
  /** What the models served at the last refresh. */
  let announced = '';
  /** Follows new versions, and frees what is not used. */
  const refresh = async (): Promise<void> => {
    server.refresh();
    const serving = JSON.stringify(models().map(({ uid }) => [server.serves(uid), server.isPending(uid)]));
    if (serving !== announced) events.emit('news');
    announced = serving;
    pretrained.trim();
    const { running, waiting, cacheUsage } = pretrained.load;
    metrics.requestsRunning.set(running);
    metrics.requestsWaiting.set(waiting);
    metrics.cacheUsage.set(cacheUsage);
    const isNeededSoon = tasks.list().filter(awaitsVersion).length > 0;
    if (isNeededSoon) cache.warmUp();
    await Promise.all([server.isIdle && !isNeededSoon && cache.stopIfIdle(), pretrained.stopIfIdle()]);
  };
  return {
    stored,
    server,
    forwarder,
    api: {
      models,
      model: (name) => models().find((model) => model.name === name),
      answer: (model, call) => demand.answer(model, call),
      drain,
      predicted: (model, code, seconds) => metrics.predictionSeconds.observe({ model, code }, seconds),
      completed: (model, code, seconds) => metrics.completionSeconds.observe({ model, code }, seconds),
      clock,
    },
    onCharter: () => wakeup.wake(),
    report: () => ({ requested: demand.requested().slice(0, reportLimits.requested).map(requestTag) }),
    modelReport: (model) => ({
      ...(model.spec.architecture.pretrained !== undefined && { load: loadOf(model) }),
      ...(model.spec.code && defined({ servingProblem: server.whyNotLoaded(model)?.slice(0, reportLimits.message) })),
      ...(!drain.isDraining && server.isPending(model.uid) && { isServingPending: true }),
    }),
    loops: [{ what: 'load the served versions', everyMs: 1_000, wakeup, run: refresh }],
    stop: async () => {
      server.close();
      await Promise.all([cache.close(), pretrained.close()]);
    },
  };
}

function baseOf(state: BaseState | undefined): BaseModel | string {
  if (state?.kind === 'ready') return state.base;
  if (state?.kind === 'failed') return state.problem.message;
  return `The pretrained model is not on this validator yet${state === undefined ? '' : `: ${state.progress}`}. Try again later.`;
}

function trainingOf(task: ModelTask | undefined): Training | undefined {
  if (task === undefined) return undefined;
  const { age, problem, data } = task.progress;
  const progress =
    data?.bytes === undefined || !data.of ? undefined : `${Math.floor((100 * data.bytes) / data.of)} % of ${data.file}`;
  return { age, spec: task.model.spec, learner: task.learner, last: task.last, problem: problem?.message, progress };
}
