import { CID } from 'multiformats/cid';
import { systemClock as clock } from '../../base/index.ts';
import { PretrainedCache } from '../../inference/index.ts';
import type { BaseModel } from '../../learning/index.ts';
import { parseIdentity } from '../../membership/index.ts';
import type { ProblemReport } from '../../overlay/index.ts';
import {
  answerForwarded,
  Drain,
  Forwarder,
  ModelServer,
  type OpenAiRoutesOptions,
  type Training,
  type VersionStore,
} from '../../serving/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { ModelTasks } from '../learn/model-tasks.ts';
import type { Pipelines } from '../pipeline/build-pipelines.ts';
import { steadyBases } from '../pretrained/steady-bases.ts';
import type { BaseSource, BaseState } from '../pretrained/types.ts';
import { buildReceipts } from '../receipts/build-receipts.ts';
import type { RetiredVersions } from '../receipts/retired-versions.ts';
import { signerIn, signingAs } from '../receipts/signing.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { StoredVersions } from '../versions/stored-versions.ts';

/** Time that a validator needs after its start to meet its neighbours, and to check what is on its volume. */
const JOINING_MS = 30_000;

/** The components that answer requests for predictions. */
export interface Serving {
  readonly stored: VersionStore;
  readonly routes: OpenAiRoutesOptions;
  readonly drain: Drain;
  /** See ModelReport.serves. */
  readonly serves: (uid: string) => string | undefined;
  /** Why the base of a pretrained model cannot be loaded. */
  readonly servingProblem: (uid: string) => ProblemReport | undefined;
  readonly stages: Pipelines['report'];
  /** Follows new versions, and frees what is not used. */
  readonly refresh: () => Promise<void>;
  /** Checks the signed answers of other validators now and then, until aborted. */
  readonly checkAnswers: (until: AbortSignal) => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Call it before the overlay starts. */
export function buildServing(
  context: ValidatorContext,
  versions: Pick<StoredVersions, 'list' | 'served' | 'read'>,
  tasks: Pick<ModelTasks, 'get'>,
  bases: BaseSource,
  pipelines: Pick<Pipelines, 'of' | 'report'>,
  retired: Pick<RetiredVersions, 'list'>,
): Serving {
  const { backend, overlay, roster, neighbours, state, metrics, world, log } = context;
  const models = () => overlay.charter?.models ?? [];
  const stored = storeOf(versions, retired);
  const cache = world.createModelCache({ backend, clock, log });
  const pretrained = new PretrainedCache({
    backend,
    clock,
    log,
    pipelineOf: pipelines.of,
    onBatch: (inputs) => metrics.batchInputs.observe(inputs),
  });
  const drain = new Drain(clock);
  const peers = () => roster.peers().filter((peer) => !state.reputation.isConvicted(peer));
  const reportOf = (peer: string, uid: string) => neighbours.report(peer)?.models.find((one) => one.uid === uid);
  const baseState = steadyBases(bases, models);
  const startedAt = clock.monotonic();
  const forwarder = new Forwarder({
    overlay,
    peers,
    isForeign: (peer) => roster.ownerOf(peer) !== undefined,
    signerOf: (peer) => signerIn(overlay.charter, peer),
    reportOf,
    clock,
    random: world.random,
    log,
  });
  const server: ModelServer = new ModelServer({
    models,
    store: stored,
    training: (uid) => trainingOf(tasks.get(uid)),
    forward: (...call) => forwarder.forward(...call),
    isExpected: ({ uid, base, certified }) =>
      ((base ?? certified) !== undefined && clock.monotonic() - startedAt < JOINING_MS) ||
      (server.serves(uid) === undefined && peers().some((peer) => reportOf(peer, uid)?.serves !== undefined)),
    sign: signingAs(parseIdentity(state.identity), () => overlay.charter),
    cache,
    pretrained: {
      base: (uid) => baseOf(baseState({ uid })),
      cache: pretrained,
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
  answerForwarded(overlay, {
    isValidator: roster.isValidator,
    answer: (uid, call) => server.answerForwarded(uid, call),
  });
  const checks = buildReceipts(context, { server, forwarder, stored, tasks });
  return {
    stored,
    routes: {
      model: (name) => models().find((model) => model.name === name),
      answer: (model, call) => server.answer(model, call),
      drain,
      predicted: (model, code, seconds) => metrics.predictionSeconds.observe({ model, code }, seconds),
      completed: (model, code, seconds) => metrics.completionSeconds.observe({ model, code }, seconds),
      clock,
    },
    drain,
    serves: (uid) => server.serves(uid),
    servingProblem: (uid) => server.problem(uid),
    stages: pipelines.report,
    refresh: async () => {
      server.refresh();
      await Promise.all([server.isIdle && cache.stopIfIdle(), pretrained.stopIfIdle()]);
    },
    checkAnswers: (until) => checks.run(until),
    close: async () => {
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

/** Requests and reports name versions by text. */
function storeOf(
  versions: Pick<StoredVersions, 'list' | 'served' | 'read'>,
  retired: Pick<RetiredVersions, 'list'>,
): VersionStore {
  const idOf = ({ cid, age }: { readonly cid: CID; readonly age: number }) => ({ cid: cid.toString(), age });
  return {
    list: (uid) => versions.list(uid).map(idOf),
    retired: (uid) => retired.list(uid).map(idOf),
    served: (model) => {
      const version = versions.served(model);
      return version && idOf(version);
    },
    read: (cid, signal) => versions.read(CID.parse(cid), signal),
  };
}

function trainingOf(task: ModelTask | undefined): Training | undefined {
  if (task === undefined) return undefined;
  const { age, problem, data } = task.progress;
  const progress =
    data?.bytes === undefined || !data.of ? undefined : `${Math.floor((100 * data.bytes) / data.of)} % of ${data.file}`;
  return { age, spec: task.model.spec, learner: task.learner, last: task.last, problem: problem?.message, progress };
}
