import path from 'node:path';
import type { Gauge, Registry } from 'prom-client';
import { predictorIdOf, REASONS, type TrainingSpec } from '../../api/index.ts';
import { aborted, deepEqual, defined, systemClock } from '../../lib/base/index.ts';
import { streamOf } from '../../lib/codec/index.ts';
import { gauge } from '../../lib/metrics/index.ts';
import { type LearnerInit, sha256OfJson, validationSha256Of } from '../../ml/learning/index.ts';
import { type CharterModel, hasData } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { claimOf } from '../learn/loops/common-rounds/certified.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Service } from '../service.ts';
import type { Versions } from '../versions/versions.ts';
import { Wakeup } from '../wakeup.ts';
import { agreedCode } from './agreed-code.ts';
import { codeOverLink } from './code-over-link.ts';
import { codeRooms, serverBytesOf } from './code-room.ts';
import { EndRuns } from './end-runs.ts';
import { type KnownTensors, knownTensorsOf } from './known-tensors.ts';
import type { Caller } from './server.ts';
import { SiteFiles } from './site-files.ts';
import { SiteRecord } from './site-record.ts';
import { offerSiteFiles } from './site-routes.ts';
import { TrainingPod } from './training-pod.ts';

/** How long code waits to learn the tensors of the newest version. */
const MANIFEST_MS = 20_000;
const WAITING = 'The training pod is not running, or its code has not joined yet. See kubectl get pods.';

export interface CodeComponents
  extends Pick<
    ValidatorContext,
    'options' | 'world' | 'state' | 'charter' | 'roster' | 'topology' | 'metrics' | 'events' | 'log' | 'problems'
  > {
  readonly tasks: Tasks;
  readonly versions: Pick<Versions, 'stored' | 'reports'>;
  /** See CodePort.problem. */
  readonly portProblem: () => string | undefined;
  /** See Learning.isTrained. */
  readonly isTrained: (model: CharterModel) => boolean;
  /** See Privacy.takeSteps. */
  readonly takeSteps: (model: CharterModel, signal: AbortSignal) => Promise<number>;
}

export interface Code extends Service {
  /** Whether training pods may come. */
  readonly areExpected: () => boolean;
  readonly callerOf: (model: CharterModel) => Caller | undefined;
  /** The metrics of the last training of a Model. */
  readonly ofTraining: (uid: string) => Readonly<Record<string, number>>;
}

/** All that belongs to one Model that this validator trains. */
interface Trained {
  readonly pod: TrainingPod;
  program: unknown;
  readonly record: SiteRecord;
  /** Settles when the record has been read. */
  readonly isRead: Promise<unknown>;
  /** For the present learner. */
  knownTensors?: () => Promise<KnownTensors>;
}

export const codeMetric = (registry: Registry): Gauge<'model' | 'metric'> =>
  gauge(registry, {
    name: 'murmuration_local_code_metric',
    help: 'Further metrics that the code of a Model has measured for the weights in training, by their names in the code.',
    labels: ['model', 'metric'],
  });

/** What a process of the code cannot follow while it runs. */
const programOf = ({ spec: { code } }: CharterModel): unknown => [
  code?.runtime,
  code?.upload?.cid,
  code?.image,
  code?.command,
];

/** Owners that have agreed on tensors share one digest, so the own code is added. */
const runOf = (spec: TrainingSpec): string => {
  const { rounds: _rounds, timeoutSeconds: _timeout, ...code } = spec.code ?? {};
  return sha256OfJson([validationSha256Of(spec), code]).slice(0, 16);
};

/** Connects the learners of Models with `code` to their training pods. */
export function buildCode(components: CodeComponents): Code {
  const { options, world, state, charter, roster, tasks, versions, events, log } = components;
  const pods = new Map<string, Trained>();
  const files = new Map<string, SiteFiles>();
  const modelOf = (uid: string) => charter()?.models.find((one) => one.uid === uid);
  const isFinished = (uid: string): boolean => modelOf(uid)?.code?.isFinished === true;
  const hasNoPod = (uid: string): boolean =>
    isFinished(uid) || (modelOf(uid)?.spec.code !== undefined && modelOf(uid)?.spec.suspend === true);
  const foreignSeats = (): number => components.topology().partners().length;
  const rooms = codeRooms({ world, volume: state.volume, modelOf, isFinished, foreignSeats });
  const otherMetric = codeMetric(components.metrics.registry);
  const folderOf = (uid: string): string => path.join(state.checkpoints(uid), 'site');
  // They stay readable on a validator that no longer trains the Model.
  const filesOf = (uid: string): SiteFiles | undefined => {
    if (modelOf(uid)?.spec.code === undefined) return undefined;
    const room = (): number =>
      rooms.spare() -
      (tasks.get(uid)?.learner?.code?.method?.server
        ? serverBytesOf((tasks.get(uid)?.learner?.maxMessageBytes ?? 0) / 4)
        : 0);
    if (!files.has(uid)) files.set(uid, new SiteFiles({ folder: folderOf(uid), disk: world.disk, room }));
    return files.get(uid);
  };
  const recordFor = (uid: string, run: string): Pick<Trained, 'record' | 'isRead'> => {
    const record = new SiteRecord(path.join(folderOf(uid), 'record.json'), world.disk, run);
    const isRead = record.load().catch((err: unknown) => log.warn({ err }, 'the record of the code cannot be read'));
    return { record, isRead };
  };
  const recordOf = (uid: string): SiteRecord | undefined => (isFinished(uid) ? undefined : pods.get(uid)?.record);
  const endRuns = new EndRuns({ ...components, stored: versions.stored, recordOf, onEnded: () => events.emit('news') });
  const ending = new Wakeup(world.sleep);
  for (const event of ['measured', 'news'] as const) events.on(event, () => ending.wake());
  const saveRecords = () =>
    components.problems.writing('code', async () => {
      for (const { record, isRead } of pods.values()) await isRead.then(() => record.save());
    });

  const callerOf = (model: CharterModel): Caller | undefined => {
    const [known, ofSite] = [pods.get(model.uid), filesOf(model.uid)];
    if (known === undefined || ofSite === undefined) return undefined;
    const kept = { files: ofSite, run: known.record.run };
    const { pod, knownTensors } = known;
    const upload = model.spec.code?.upload?.cid;
    return { pod, upload, isFinished: isFinished(model.uid), kept, ...defined({ knownTensors }) };
  };
  const tensorsSoFar = ({ uid, spec }: CharterModel, init: LearnerInit, signal: AbortSignal) => {
    const restored = init.codeStart && { tensors: init.codeStart.stream.shapes };
    const checkpoint = init.resume && { age: init.resume.age, tensors: streamOf(init.resume).shapes };
    return async (): Promise<KnownTensors> => {
      const [newest] = versions.stored.certified(uid);
      const within = AbortSignal.any([signal, AbortSignal.timeout(MANIFEST_MS)]);
      // A lost version must not keep the code from starting.
      const manifest = newest && (await versions.stored.manifest(newest.cid, within).catch(() => undefined));
      return knownTensorsOf({ agreed: spec.code?.tensors, restored, trained: [checkpoint, manifest] });
    };
  };

  /** Without a learner, the age and the metrics of a finished Model come from its versions. */
  const describeFinished = (model: CharterModel, age: number): Partial<ModelReport> => {
    const manifest = versions.stored.newest(model.uid)?.manifest;
    const firstAge = (manifest?.v === 2 ? manifest.epochsFrom?.age : undefined) ?? 0;
    // With a version every 5 rounds, a run of 7 rounds ends with version 10. Its manifest names round 7, unless 0.6.0 trained it without common rounds.
    const lastAge =
      (manifest && claimOf(manifest)?.state.result.age) ??
      Math.min(manifest?.age ?? 0, firstAge + (model.spec.code?.rounds ?? Number.POSITIVE_INFINITY));
    const { best } = versions.reports.of(model);
    const { approved } = state.history.of(model.uid);
    const metrics = best?.metrics ?? (approved?.cid === best?.cid ? approved?.metrics : undefined);
    const ended = { age: age || lastAge, hasEnded: true, divergence: null } as const;
    return { ...ended, ...(best && metrics && { best: { ...best, metrics } }) };
  };
  const describe = (model: CharterModel): Partial<ModelReport> => {
    const [task, pod] = [tasks.get(model.uid), pods.get(model.uid)?.pod];
    if (task === undefined || pod === undefined) return {};
    const { age, problem, rounds = model.spec.code?.rounds } = task.progress;
    const predicts = recordOf(model.uid)?.predicts;
    const known = defined({
      rounds,
      firstAge: task.run && (task.runs?.epochsFrom?.age ?? 0),
      site: recordOf(model.uid)?.report,
      joinedCode:
        task.run && predicts !== undefined ? { id: predictorIdOf(task.run.sha256.data), predicts } : undefined,
    });
    if (isFinished(model.uid)) return { ...known, ...describeFinished(model, age) };
    if (pod.hasJoined || hasNoPod(model.uid) || problem !== undefined) return known;
    return { ...known, problem: { reason: REASONS.WaitingForCode, message: components.portProblem() ?? WAITING } };
  };

  /** It cannot wait for `stop`: other loops wait for learners, and these for a round of the code. */
  const stopTasks = async (until: AbortSignal): Promise<void> => {
    await aborted(until);
    await Promise.all(tasks.list().map((task) => task.model.spec.code && task.stop()));
  };

  return {
    onCharter({ models }) {
      const trained = models.filter(({ uid, spec }) => spec.code && roster.trainersOf(uid).self() !== undefined);
      for (const [uid, known] of pods) {
        const model = trained.find((one) => one.uid === uid);
        if (model === undefined || hasNoPod(uid) || !deepEqual(programOf(model), known.program)) known.pod.dismiss();
        if (model === undefined) pods.delete(uid);
        else known.program = programOf(model);
      }
      for (const uid of files.keys()) if (!models.some((one) => one.uid === uid)) files.delete(uid);
      for (const model of trained.filter(hasData)) {
        const [known, run] = [pods.get(model.uid), runOf(model.spec)];
        const pod = known?.pod ?? new TrainingPod(systemClock);
        if (known?.record.run !== run)
          pods.set(model.uid, { pod, program: programOf(model), ...recordFor(model.uid, run) });
      }
    },
    callerOf,
    areExpected: () => pods.size > 0,
    gate: { state: (uid) => (isFinished(uid) ? 'paused' : 'train'), isOver: hasNoPod },
    holdsEnd: (uid) => endRuns.isDue(uid),
    ofTraining: (uid) => pods.get(uid)?.record.ofTraining ?? {},
    gatewayRoutes: (gateway) => offerSiteFiles(gateway, filesOf),
    learnerHooks: {
      create(init, next, stopped) {
        const task = tasks.get(init.model.uid);
        const code = task?.model.spec.code;
        if (task === undefined || code === undefined) return next(init);
        // A Model that has just left the charter gets a pod that nobody can reach, until its task is stopped.
        const known = pods.get(init.model.uid);
        const { pod = new TrainingPod(systemClock), record } = known ?? {};
        if (known !== undefined) known.knownTensors = tensorsSoFar(task.model, init, stopped);
        const link = pod.connect(task.progress.problem?.message);
        stopped.addEventListener('abort', link.close, { signal: link.broken });
        const takeSteps = (signal: AbortSignal) => components.takeSteps(task.model, signal);
        const linked = codeOverLink(
          link,
          init.model,
          code,
          { room: rooms.of(task.model), folder: path.join(state.checkpoints(init.model.uid), 'incoming') },
          record && { name: options.name, record, monotonic: world.monotonic, takeSteps },
        );
        return next({ ...init, code: agreedCode(linked, code.tensors) });
      },
      async loaded({ spec }) {
        // The operator shows that the code has joined.
        if (spec.code !== undefined) events.emit('news');
      },
    },
    loops: [
      { what: 'stop training through pods', run: stopTasks },
      { what: 'end runs of code', everyMs: 500, wakeup: ending, run: (until) => endRuns.look(until) },
      { what: 'save what code has told', everyMs: 5_000, run: saveRecords },
    ],
    modelReport: describe,
    modelStatus: describe,
    refreshMetrics() {
      otherMetric.reset();
      for (const { model, progress } of tasks.list())
        for (const [metric, value] of Object.entries({
          ...progress.otherMetrics,
          ...pods.get(model.uid)?.record.ofTraining,
        }))
          otherMetric.set({ model: model.name, metric }, value);
    },
    async stop() {
      for (const { pod } of pods.values()) pod.close();
      await saveRecords();
    },
  };
}
