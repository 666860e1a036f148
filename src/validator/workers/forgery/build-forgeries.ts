import path from 'node:path';
import { dropOldest } from '../../../lib/base/index.ts';
import { usedBytes } from '../../../lib/threads/index.ts';
import type { Address } from '../../../market/chain/index.ts';
import { type CharterModel, MAX_ACCUSED } from '../../../network/membership/index.ts';
import {
  type ForgeryReport,
  MAX_CONFIRMED,
  MAX_REPORTED_FORGERIES,
  type ModelReport,
} from '../../../network/overlay/index.ts';
import type { ValidatorContext } from '../../context/context.ts';
import { step, VOLUME_FIX } from '../../context/start-error.ts';
import type { Tasks } from '../../learn/model-tasks.ts';
import type { Bases } from '../../pretrained/bases.ts';
import type { StoredVersions } from '../../replicas/stored-versions.ts';
import type { Service } from '../../service.ts';
import { Wakeup } from '../../wakeup.ts';
import { examinedEvidence } from '../metrics.ts';
import type { DueReplay } from '../replays.ts';
import { caseOf, isOfUse, mayBurn } from './cases.ts';
import { accusedKey, evidenceOf, type ReceivedResult } from './evidence.ts';
import { Examiner } from './examiner.ts';
import { ForgeryInbox } from './inbox.ts';
import { answerForgeries, fetchForgery } from './protocol.ts';
import { ForgeryStore, type KeptEvidence } from './store.ts';

const VOLUME = { share: 1 / 8, maxBytes: 2 ** 30 } as const;
/** Evidence is in memory as it has arrived, decoded, and in the thread. */
const COPIES = 3;
/** A proof counts as pending until another validator announces one too, or for this long: the others may have another finding. */
const PASS_ON_MS = 600_000;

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
  readonly stored: Pick<StoredVersions, 'newest'>;
}

/** Takes wrong results of workers from their host to all validators. See ADR 89. */
export interface Forgeries extends Service {
  /** Saves a result that the host is going to replay. */
  keep(received: ReceivedResult): DueReplay['onEnd'];
  /** The deposits that this validator votes to burn. */
  convicted(): readonly Address[];
  /** The peer ids of the workers of a model whose results have failed here. Each is listed until the charter no longer admits it. */
  failed(uid: string): readonly string[];
  /** Whether hosts must do without their copy of the model for now. */
  needsMemory(): boolean;
}

/** @throws StartError */
export async function buildForgeries(components: ForgeriesComponents): Promise<Forgeries> {
  const { options, state, overlay, charter, roster, problems, world, log, tasks, stored, events } = components;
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
  const examiner = new Examiner(components);
  const examinedAt = new Map<Address, number>();
  const startedAt = world.monotonic();

  const inbox = new ForgeryInbox({
    store,
    log,
    monotonic: world.monotonic,
    caseOf: (evidence) => caseOf(charter(), evidence),
    isLoaded: (uid) => examiner.knows(uid),
    examine: (evidence, until) => examiner.examine(evidence, until),
    async fetch(peer, announced, signal) {
      if (announced.bytes > examiner.maxBytes(announced.model))
        throw new Error('It is larger than any task of the Model.');
      if (COPIES * announced.bytes > world.memoryLimit - usedBytes())
        throw new Error('It does not fit into memory. Raise resources.limits.memory of the validators.');
      return fetchForgery(overlay, peer, announced, signal);
    },
    onFinding(evidence, finding) {
      const [{ model, worker }, key] = [evidence, accusedKey(evidence)];
      const isWrong = finding === 'forged' || finding === 'failed';
      examined.inc({ finding });
      log[isWrong ? 'warn' : 'info']({ peer: worker, key, model, finding }, 'examined evidence against a worker');
      dropOldest(examinedAt.set(key, world.monotonic()), MAX_ACCUSED);
      if (isWrong) events.emit('news');
    },
  });

  /** Others are not needed to drop a worker, unless this validator no longer trains the model. */
  const toAnnounce = (): readonly KeptEvidence[] =>
    store.list('proven', 'failed').filter((one) => {
      const open = caseOf(charter(), one);
      return open.canRollBack || mayBurn(one, open) || tasks.get(one.model) === undefined;
    });
  const isPassedOn = (one: KeptEvidence): boolean => {
    const open = caseOf(charter(), one);
    if (mayBurn(one, open) && open.canBurn === undefined) return false;
    const isOld = world.monotonic() - (examinedAt.get(one.key) ?? startedAt) > PASS_ON_MS;
    return isOld || inbox.isAnnounced(one.key) || roster.trainersOf(one.model).others().length === 0;
  };
  const describe = ({ uid }: CharterModel): Pick<ModelReport, 'verdicts'> => {
    const proofs = toAnnounce().filter(({ model }) => model === uid);
    const own = store.list('replaying', 'suspect').filter(({ model }) => model === uid);
    const announced = tasks.get(uid) === undefined ? 0 : inbox.awaited(uid);
    const pending = own.length + announced + proofs.filter((one) => !isPassedOn(one)).length;
    const liable = proofs.filter((one) => caseOf(charter(), one).canRollBack).map(({ key }) => key);
    const confirmed = [...new Set(liable)].sort().slice(0, MAX_CONFIRMED);
    const manifest = stored.newest(uid)?.manifest;
    const rollbacks = manifest?.v === 2 ? manifest.rollbacks : undefined;
    const newest = manifest && rollbacks !== undefined && { age: manifest.age, rollbacks };
    return pending > 0 || confirmed.length > 0 || newest
      ? { verdicts: { pending, confirmed, ...(newest && { newest }) } }
      : {};
  };
  const examineNext = async (until: AbortSignal): Promise<void> => {
    for (const one of store.list('suspect', 'failed', 'proven'))
      if (charter() !== undefined && !isOfUse(one, caseOf(charter(), one))) store.set(one.id, 'removed');
    // Evidence can outlast `learning.workers`.
    for (const { model, learner } of tasks.list())
      if (learner !== undefined && !examiner.knows(model.uid) && describe(model).verdicts?.pending)
        await examiner.remember(model, learner);
    await inbox.checkNext(until);
  };

  answerForgeries(overlay, async (id) => store.read(id));
  overlay.subscribe('reports', ({ forgeries = [] }, from) => {
    if (roster.isValidator(from)) inbox.onReport(from, forgeries);
  });
  return {
    onCharter: ({ models }) => examiner.keepOnly(models),
    learnerHooks: {
      async loaded(model, learner) {
        if (model.spec.learning.workers !== undefined) await examiner.remember(model, learner);
      },
    },
    keep(received) {
      const evidence = evidenceOf(overlay.peerId, received);
      if (evidence === undefined) return undefined;
      const id = store.add(evidence, 'replaying');
      return (verdict) => {
        if (verdict === 'passed' || verdict === 'unstable') return store.set(id, 'removed');
        // To drop a worker, the replay of its host is enough.
        const { canRollBack } = caseOf(charter(), { key: accusedKey(evidence), model: evidence.model });
        const needsQuorum = canRollBack || (verdict === 'forged' && received.worker?.deposit !== undefined);
        store.set(id, verdict === undefined || needsQuorum ? 'suspect' : 'failed');
      };
    },
    convicted: () => store.list('proven').flatMap((one) => (caseOf(charter(), one).canBurn ? one.key : [])),
    failed: (uid) => store.list('proven', 'failed').flatMap(({ model, worker }) => (model === uid ? worker : [])),
    needsMemory: () => examiner.needsMemory,
    report() {
      const all = toAnnounce().map(({ id, key, model, bytes }): ForgeryReport => ({ id, key, model, bytes }));
      if (all.length === 0) return {};
      const from = Math.floor(world.random() * all.length);
      return { forgeries: [...all.slice(from), ...all.slice(0, from)].slice(0, MAX_REPORTED_FORGERIES) };
    },
    modelReport: describe,
    loops: [
      { what: 'save evidence against workers', everyMs: 10_000, wakeup: unsaved, run: save },
      { what: 'examine evidence against workers', everyMs: 1000, run: examineNext },
    ],
    stop: save,
  };
}
