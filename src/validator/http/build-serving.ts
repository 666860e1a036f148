import { CID } from 'multiformats/cid';
import { systemClock as clock } from '../../base/index.ts';
import { ModelCache } from '../../learning/index.ts';
import {
  answerForwarded,
  Drain,
  Forwarder,
  ModelServer,
  type RoutesOptions,
  type Training,
  type VersionStore,
} from '../../serving/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { ModelTasks } from '../learn/model-tasks.ts';
import type { BaseSource } from '../pretrained/types.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { StoredVersions } from '../versions/stored-versions.ts';

/** The components that answer requests for predictions. */
export interface Serving {
  readonly stored: VersionStore;
  readonly routes: RoutesOptions;
  readonly drain: Drain;
  /** See ModelReport.serves. */
  readonly serves: (uid: string) => string | undefined;
  /** Follows new versions, and frees what is not used. */
  readonly refresh: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Call it before the overlay starts. */
export function buildServing(
  { backend, overlay, roster, neighbours, metrics, world, log }: ValidatorContext,
  versions: Pick<StoredVersions, 'list' | 'served' | 'read'>,
  tasks: Pick<ModelTasks, 'get'>,
  _bases: BaseSource,
): Serving {
  const models = () => overlay.charter?.models ?? [];
  const stored = storeOf(versions);
  const cache = new ModelCache({ backend, clock, log });
  const drain = new Drain(clock);
  const forwarder = new Forwarder({
    overlay,
    peers: roster.peers,
    reportOf: (peer, uid) => neighbours.report(peer)?.models.find((one) => one.uid === uid),
    clock,
    random: world.random,
    log,
  });
  const server = new ModelServer({
    models,
    store: stored,
    training: (uid) => trainingOf(tasks.get(uid)),
    forward: (...call) => forwarder.forward(...call),
    cache,
    clock,
    log,
  });
  answerForwarded(overlay, {
    isValidator: roster.isValidator,
    answer: (uid, call) => server.answerForwarded(uid, call),
  });
  return {
    stored,
    routes: {
      model: (name) => models().find((model) => model.name === name),
      answer: (model, call) => server.answer(model, call),
      drain,
      predicted: (model, code, seconds) => metrics.predictionSeconds.observe({ model, code }, seconds),
    },
    drain,
    serves: (uid) => server.serves(uid),
    refresh: () => {
      server.refresh();
      return server.isIdle ? cache.stopIfIdle() : Promise.resolve();
    },
    close: () => {
      server.close();
      return cache.close();
    },
  };
}

/** Requests and reports name versions by text. */
function storeOf(versions: Pick<StoredVersions, 'list' | 'served' | 'read'>): VersionStore {
  const idOf = ({ cid, age }: { readonly cid: CID; readonly age: number }) => ({ cid: cid.toString(), age });
  return {
    list: (uid) => versions.list(uid).map(idOf),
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
  return { age, spec: task.model.spec, learner: task.learner, problem: problem?.message, progress };
}
