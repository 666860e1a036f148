import { EventEmitter } from 'node:events';
import path from 'node:path';
import { deadline, systemClock } from '../../../lib/base/index.ts';
import { usedBytes } from '../../../lib/threads/index.ts';
import type { Address } from '../../../market/chain/index.ts';
import { type ForgeryReport, MAX_REPORTED_FORGERIES } from '../../../network/overlay/index.ts';
import type { ValidatorContext } from '../../context/context.ts';
import { step, VOLUME_FIX } from '../../context/start-error.ts';
import type { Tasks } from '../../learn/model-tasks.ts';
import type { Bases } from '../../pretrained/bases.ts';
import type { Service } from '../../service.ts';
import { Wakeup } from '../../wakeup.ts';
import { examinedEvidence } from '../metrics.ts';
import { NoMemoryError, startReplayer } from '../prepare.ts';
import type { DueReplay } from '../replays.ts';
import { accusedKey, evidenceOf, maxEvidenceBytes, type ReceivedResult, type WorkEvidence } from './evidence.ts';
import { examine, type Finding } from './examine.ts';
import { ForgeryInbox } from './inbox.ts';
import { answerForgeries, fetchForgery } from './protocol.ts';
import { ForgeryStore } from './store.ts';

const VOLUME = { share: 1 / 8, maxBytes: 2 ** 30 } as const;
/** An examination may take one period, or this long. */
const MIN_EXAMINE_SECONDS = 3600;
/** Evidence is in memory as it has arrived, decoded, and in the thread. */
const COPIES = 3;
/** In this time, a host closes its thread for replays. */
const MAKE_ROOM_MS = 5000;

export interface ForgeriesComponents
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
}

interface FindingEventMap {
  /** A result has failed its examination. */
  failed: [model: string, worker: string];
}

/** Takes forged results of enlisted workers from their host to the votes of all validators. See ADR 89. */
export interface Forgeries extends Service {
  /** Saves a result that the host is going to replay. */
  keep(received: ReceivedResult): DueReplay['onEnd'];
  /** The deposits that this validator votes to burn. */
  convicted(): readonly Address[];
  /** Whether hosts must do without their copy of the model for now. */
  needsMemory(): boolean;
  readonly findings: Pick<EventEmitter<FindingEventMap>, 'on'>;
}

/** @throws StartError */
export async function buildForgeries(components: ForgeriesComponents): Promise<Forgeries> {
  const { options, state, overlay, charter, roster, problems, world, log, tasks, bases, events } = components;
  const examined = examinedEvidence(components.metrics.registry);
  const unsaved = new Wakeup(world.sleep);
  const store = await step(`open the state folder ${options.stateDir}`, VOLUME_FIX, () =>
    ForgeryStore.open({
      ...{ folder: path.join(options.stateDir, 'forgeries'), disk: world.disk, log },
      maxBytes: () => Math.min(VOLUME.maxBytes, VOLUME.share * state.volume.capacity),
      onChange: () => unsaved.wake(),
    }),
  );
  const save = (): Promise<boolean> => problems.writing('forgeries', () => store.save());
  const accused = (key: Address) => charter()?.chain?.accused?.find((one) => one.key === key);
  const isAtStake = (key: Address): boolean => accused(key)?.isAtStake === true;
  let needsMemory = false;
  const findings = new EventEmitter<FindingEventMap>();

  const loaded = async (uid: string) => {
    const { model, learner } = tasks.get(uid) ?? {};
    if (model === undefined || learner === undefined) throw new Error('The Model is not loaded.');
    return { model, setup: await learner.taskSetup() };
  };
  const fetch = async (peer: string, announced: ForgeryReport, signal: AbortSignal): Promise<Uint8Array> => {
    if (announced.bytes > maxEvidenceBytes((await loaded(announced.model)).setup))
      throw new Error('It is larger than any task of the Model.');
    if (COPIES * announced.bytes > world.memoryLimit - usedBytes())
      throw new Error('It does not fit into memory. Raise resources.limits.memory of the validators.');
    return fetchForgery(overlay, peer, announced, signal);
  };
  const replay = async (evidence: WorkEvidence, signal: AbortSignal): Promise<Finding> => {
    const { model, setup } = await loaded(evidence.model);
    const base = setup.needsBase ? await bases.ready(model, signal) : undefined;
    const start = (bytes: Uint8Array) =>
      startReplayer(components, { model, bytes, base }, signal).catch(async (error: unknown) => {
        if (!(error instanceof NoMemoryError)) throw error;
        needsMemory = true;
        await world.sleep(MAKE_ROOM_MS, signal);
        return startReplayer(components, { model, bytes, base }, signal);
      });
    return examine(evidence, { own: { bytes: setup.bytes, base, release: options.release }, start, signal });
  };
  const inbox = new ForgeryInbox({
    ...{ store, isAtStake, fetch, monotonic: world.monotonic, log },
    isLoaded: (uid) => tasks.get(uid)?.learner !== undefined,
    examine(evidence, until) {
      const seconds = Math.max(MIN_EXAMINE_SECONDS, charter()?.chain?.periodSeconds ?? 0);
      const { signal, done } = deadline(systemClock, [until], Math.min(1000 * seconds, 2 ** 31 - 1));
      return replay(evidence, signal).finally(() => {
        needsMemory = false;
        done();
      });
    },
    onFinding(evidence, finding) {
      const { model, worker } = evidence;
      examined.inc({ finding });
      const fields = { peer: worker, key: accusedKey(evidence), model, finding };
      log[finding === 'forged' ? 'warn' : 'info'](fields, 'examined evidence against a worker');
      if (finding === 'forged' || finding === 'failed') findings.emit('failed', model, worker);
      if (finding === 'forged') events.emit('news');
    },
  });

  answerForgeries(overlay, async (id) => store.read(id));
  overlay.subscribe('reports', ({ forgeries = [] }, from) => {
    if (roster.isValidator(from)) inbox.onReport(from, forgeries);
  });
  return {
    onCharter({ models }) {
      for (const { id, key, model } of [...store.list('suspect'), ...store.list('proven')])
        if (!(accused(key)?.isAtStake ?? models.some(({ uid }) => uid === model))) store.set(id, 'removed');
    },
    keep(received) {
      const evidence = evidenceOf(overlay.peerId, received);
      if (evidence === undefined) return undefined;
      const id = store.add(evidence, 'replaying');
      return (verdict) => store.set(id, verdict === undefined || verdict === 'forged' ? 'suspect' : 'removed');
    },
    convicted: () =>
      store
        .list('proven')
        .map(({ key }) => key)
        .filter(isAtStake),
    needsMemory: () => needsMemory,
    findings,
    report() {
      const all = store.list('proven');
      if (all.length === 0) return {};
      const from = Math.floor(world.random() * all.length);
      return { forgeries: [...all.slice(from), ...all.slice(0, from)].slice(0, MAX_REPORTED_FORGERIES) };
    },
    loops: [
      { what: 'save evidence against workers', everyMs: 10_000, wakeup: unsaved, run: save },
      { what: 'examine evidence against workers', everyMs: 1000, run: (until) => inbox.checkNext(until) },
    ],
    stop: save,
  };
}
