import path from 'node:path';
import { type Clock, systemClock } from '../../lib/base/index.ts';
import type { Learner } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import {
  type JoinRequest,
  type ModelReport,
  PAYROLL_PROTOCOL,
  type PayrollReply,
  Refusal,
  serve,
  type WorkerSession,
} from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Service } from '../service.ts';
import type { Exchanging } from '../training-gate.ts';
import { Wakeup } from '../wakeup.ts';
import { refusals } from './admission.ts';
import { WorkerBook } from './book.ts';
import { blockOfBase, downloadThrottle } from './downloads.ts';
import type { Forgeries } from './forgery/build-forgeries.ts';
import { Host } from './host.ts';
import { workerMetrics } from './metrics.ts';
import { Payroll } from './payroll.ts';
import { WorkerPort, workersAddress } from './port.ts';
import { prepareLearner, sharedBaseOf } from './prepare.ts';
import { WORKER_STATES, workersReportOf } from './report.ts';

export interface WorkersComponents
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
    | 'metrics'
    | 'problems'
    | 'events'
  > {
  readonly tasks: Tasks;
  readonly bases: Bases;
  readonly forgeries: Forgeries;
  readonly isDone: (uid: string) => boolean;
}

/** Makes this validator a host for the Models with `learning.workers` that it trains. */
export async function buildWorkers(components: WorkersComponents): Promise<Service> {
  const { tasks, bases, forgeries, isDone, events } = components;
  const { options, state, overlay, charter, roster, problems, world, log } = components;
  const metrics = workerMetrics(components.metrics.registry);
  const clock: Clock = { ...systemClock, now: world.now };
  const throttle = downloadThrottle(clock);
  const hosts = new Map<string, Host<Learner>>();
  const [changed, unsaved] = [new Wakeup(world.sleep), new Wakeup(world.sleep)];
  const models = (): readonly CharterModel[] => charter()?.models.filter(({ spec }) => spec.learning.workers) ?? [];
  const modelOf = (peer: string): CharterModel | undefined =>
    models().find(({ workers }) => workers?.some(({ peerId }) => peerId === peer));

  const payroll = await Payroll.open(path.join(options.stateDir, 'payroll.json'), world.disk, clock, log);
  const savePay = (): Promise<boolean> => problems.writing('payroll', () => payroll.save());
  const present = (): PayrollReply['present'] =>
    models().flatMap(({ uid, workers = [] }) => {
      const states = hosts.get(uid)?.states();
      return workers.flatMap(({ peerId, deposit }) =>
        deposit && (states?.get(peerId) ?? 'away') !== 'away' ? deposit.key : [],
      );
    });
  serve(overlay, PAYROLL_PROTOCOL, async (request) => ({ ...(await payroll.answer(request)), present: present() }));

  const join = (peer: string, { release, session }: JoinRequest, disconnect: () => void): WorkerSession => {
    try {
      const model = modelOf(peer);
      if (model === undefined) throw refusals.notInvited();
      if (options.release !== undefined && release !== options.release)
        throw refusals.release(options.release, release);
      const host = hosts.get(model.uid);
      if (host === undefined) throw refusals.notHost();
      return host.join(peer, session, disconnect);
    } catch (error) {
      if (error instanceof Refusal) metrics.refusals.inc({ reason: error.code });
      throw error;
    }
  };
  const isInvited = (peer: string): boolean => modelOf(peer) !== undefined;
  const port = new WorkerPort({
    identity: state.identity,
    listen: workersAddress(options.listen),
    isInvited,
    join,
    clock,
    log,
  });

  const openHost = async (model: CharterModel): Promise<Host<Learner>> =>
    new Host(model, {
      name: options.name,
      self: overlay.peerId,
      book: await WorkerBook.open(path.join(state.checkpoints(model.uid), 'workers.json'), world.disk, log),
      learner: () => (forgeries.needsMemory() ? undefined : tasks.get(model.uid)?.learner),
      keep: forgeries.keep,
      prepare: (learner, signal) =>
        prepareLearner(components, { model: tasks.get(model.uid)?.model ?? model, learner, bases }, signal),
      isDone: () => isDone(model.uid),
      block: (cid) => blockOfBase(sharedBaseOf(bases, model.uid)?.stored.verified, cid, state.chunks),
      throttle,
      payroll,
      onNews() {
        unsaved.wake();
        events.emit('news');
      },
      secret: () => Buffer.from(world.nonce(4)).readUInt32BE() / 2 ** 32,
      clock,
      metrics,
      log: log.child({ model: model.name }),
    });
  const save = ({ book }: Host<Learner>): Promise<boolean> => problems.writing('workers', () => book.save());
  const follow = async (wanted: readonly CharterModel[]): Promise<void> => {
    const trained = wanted.filter(({ uid }) => roster.trainersOf(uid).self() !== undefined);
    if (wanted.length === 0) await port.close();
    const ended = [...hosts].filter(([uid]) => !trained.some((model) => model.uid === uid));
    for (const [uid] of ended) hosts.delete(uid);
    await Promise.all(ended.map(([, host]) => host.close().then(() => save(host))));
    for (const model of trained) hosts.get(model.uid)?.follow(model);
    for (const model of trained) if (!hosts.has(model.uid)) hosts.set(model.uid, await openHost(model));
    for (const { uid } of trained)
      for (const peer of forgeries.failed(uid).filter(isInvited)) hosts.get(uid)?.drop(peer, 'replay');
    if (wanted.length > 0) await port.open();
  };

  const describe = ({ uid }: CharterModel): Pick<ModelReport, 'workers'> => {
    const host = hosts.get(uid);
    return host ? { workers: workersReportOf(host.states(), host.book, port.problem ?? host.problem) } : {};
  };
  return {
    onCharter: () => changed.wake(),
    gate: { state: () => 'train', meter: ({ uid }, learner) => inRounds(learner, () => hosts.get(uid)) },
    learnerHooks: { loaded: async () => changed.wake() },
    modelReport: describe,
    modelStatus: describe,
    refreshMetrics() {
      metrics.workers.reset();
      for (const { uid, name } of models()) {
        const states = [...(hosts.get(uid)?.states().values() ?? [])];
        for (const one of WORKER_STATES)
          metrics.workers.set({ model: name, state: one }, states.filter((other) => other === one).length);
      }
    },
    loops: [
      { what: 'follow the workers of the charter', everyMs: 1000, wakeup: changed, run: () => follow(models()) },
      {
        what: 'save the records of workers',
        everyMs: 10_000,
        wakeup: unsaved,
        run: () => Promise.all([...hosts.values()].map(save)),
      },
      { what: 'save the pay of workers', everyMs: 1000, run: savePay },
    ],
    stop: () => follow([]).then(savePay),
  };
}

function inRounds(learner: Exchanging, host: () => Host<Learner> | undefined): Exchanging {
  let updating: Promise<unknown> = Promise.resolve();
  return {
    merge: (...all) => learner.merge(...all),
    // The exchange loop asks for a message without waiting for the update, whose weights it must have.
    message: (way) => (host()?.delaysUpdate ? updating.then(() => learner.message(way)) : learner.message(way)),
    update(leased) {
      const updated = host()?.update(() => learner.update(leased)) ?? learner.update(leased);
      updating = updated;
      return updated;
    },
  };
}
