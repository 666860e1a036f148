import { type Unaudited, unauditedBySpec } from '../../api/index.ts';
import type { Snapshot } from '../../ml/learning/index.ts';
import { tallyOf } from '../../network/audit/index.ts';
import { updatesOf } from '../../network/chunks/index.ts';
import { parseIdentity, wireName } from '../../network/membership/index.ts';
import { type AuditReport, reportLimits } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Accusations } from '../evidence/accusations.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import { fittingProblem } from '../problems.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import type { WorkEvents } from '../settlement/work-events.ts';
import type { Subject } from './audit-book.ts';
import { AuditDrain } from './audit-drain.ts';
import { auditMetrics } from './audit-metrics.ts';
import { AuditRoles } from './audit-roles.ts';
import { openAuditStore } from './audit-store.ts';
import { audited, type Task } from './audited-task.ts';
import { Auditor } from './auditor.ts';
import { Claimant } from './claimant.ts';
import { checkFalseClaim, type ExamineOptions, examine } from './examine.ts';
import { checkNorm, UsualNorms } from './usual-norms.ts';

/** How long a report waits for new claims. Later ones go into the next report. */
const TAKE_MS = 250;
/** How long an audit waits for the chunks of the certified version. */
const READ_VERSION_MS = 10_000;

export interface AuditComponents
  extends Pick<
    ValidatorContext,
    'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'topology' | 'metrics' | 'problems'
  > {
  readonly tasks: Tasks;
  readonly stored: Pick<StoredVersions, 'newest' | 'read'>;
  readonly accusations: Accusations;
  readonly work: WorkEvents;
}

/** Builds both sides of audits: this validator commits to its own work, and checks that of others. */
export async function buildAudits(components: AuditComponents): Promise<Service> {
  const { options, overlay, charter, roster, state, problems, world, log } = components;
  const { tasks, stored, accusations, work } = components;
  const { monotonic, sleep } = world;
  const self = overlay.peerId;
  const store = await openAuditStore({ ...world, stateDir: options.stateDir, self, problems, log });
  const { book } = store;
  const metrics = auditMetrics(components.metrics.registry);
  const roles = new AuditRoles({ self, roster, seats: () => components.topology().partners(), monotonic });
  const drain = new AuditDrain(world);
  const claimant = new Claimant({
    identity: parseIdentity(state.identity),
    task: (uid) => tasks.get(uid),
    runOf: store.runOf,
    signer: () => {
      const member = roster.validators().find(({ peerId }) => peerId === self);
      const active = charter();
      return member && active && { network: wireName(active), stakeKey: member.stakeKey };
    },
    isAuditor: (peer) => roles.partner(peer) !== undefined,
    auditors: () => roles.auditorsOf(self),
    monotonic,
    onAnswer: (model, outcome) => metrics.openings.inc({ model, outcome }),
  });
  const norms = new UsualNorms({
    certified: (uid, signal) => readCertified(components, stored, uid, signal),
    monotonic,
  });
  const examining: ExamineOptions = {
    request: (...request) => overlay.request(...request),
    mayTrainOn: (peer, partition) => roles.mayTrainOn(peer, partition),
    // The model has aged while the claim was on its way.
    isUsualNorm: (norm, task, signal) => norms.isUsual(norm, audited(tasks.get(task.model.uid)) ?? task, signal),
    accuse: (accusation) => accusations.add(accusation),
    sleep,
    monotonic,
  };
  const rate = (): void => state.reputation.audited(book.standings());
  const auditor = new Auditor({
    charter,
    roles,
    isConvicted: (member) => accusations.against(member) !== undefined,
    task: (uid) => tasks.get(uid),
    book,
    examine: (sample, signal) => examine(sample, examining, signal),
    random: () => Buffer.from(world.nonce(6)).readUIntBE(0, 6) / 2 ** 48,
    monotonic,
    on: {
      commitment: (model, outcome) => metrics.commitments.inc({ model, outcome }),
      audit: (model, outcome) => metrics.draws.inc({ model, outcome }),
      findings: ({ model, peerId }, findings) => work.emit('audited', model, peerId, findings),
      failure: rate,
    },
    log,
  });

  rate();
  overlay.subscribe('reports', (report, from) => {
    if (!drain.isDraining) void drain.track(auditor.onReport(from, report));
  });
  claimant.answerAuditors(overlay, drain);
  accusations.checkWith('FalseClaim', (accusation) =>
    checkFalseClaim(audited(tasks.get(accusation.opening.signed.commitment.model)), accusation),
  );

  const hasAudits = ({ model }: Task): boolean => model.spec.learning.audit !== undefined;
  /** Of all validators that are audited here. Those that have shown no work have an empty one. */
  const talliesOf = (task: Task): readonly AuditReport[] =>
    (hasAudits(task) ? roles.partners() : []).flatMap(({ peerId }) => {
      const subject = { model: task.model.uid, peerId };
      const tally = tallyOf(book.findings(subject));
      // A validator that cannot audit must not say that it has seen no work.
      return tally.claimed > 0 || audited(task) !== undefined ? [{ ...subject, ...tally }] : [];
    });
  const isInCharter = ({ peerId, model }: Subject): boolean => {
    const active = charter();
    if (active === undefined) return true;
    const models = [...active.models, ...(active.unreadable ?? [])];
    return models.some(({ uid }) => uid === model) && active.members.some((one) => one.peerId === peerId);
  };
  const save = (): Promise<void> => {
    book.prune(isInCharter);
    auditor.prune(isInCharter);
    rate();
    return store.save();
  };
  const nameOf = (peer: string) => charter()?.members.find(({ peerId }) => peerId === peer)?.name;
  return {
    onCharter: () => roles.follow(),
    learnerHooks: { create: store.startRun },
    checkWeights: checkNorm,
    loops: [{ what: 'save the results of audits', everyMs: 30_000, run: save }],
    async prepareReport() {
      const taking = tasks.list().flatMap((task) => (hasAudits(task) ? [claimant.take(task.model.uid)] : []));
      if (taking.length === 0) return;
      const taken = Promise.all(taking).catch((error: unknown) => log.error({ err: error }, 'could not take claims'));
      const done = new AbortController();
      await Promise.race([taken, sleep(TAKE_MS, done.signal).catch(() => undefined)]);
      done.abort();
    },
    report() {
      const all = tasks.list().flatMap(talliesOf);
      if (all.length === 0) return {};
      // Not round-robin: some members get only every second report, and a full report loses the end of this list.
      const from = Math.floor(world.random() * all.length);
      return { audits: [...all.slice(from), ...all.slice(0, from)].slice(0, reportLimits.audits) };
    },
    modelReport({ uid }) {
      const task = tasks.get(uid);
      if (task === undefined) return {};
      const [commitment, unaudited] = [claimant.commitment(uid), unauditedOf(task)];
      if (commitment !== undefined) drain.committed();
      return { ...(commitment && { commitment }), ...(unaudited && { unaudited }) };
    },
    modelStatus({ uid }) {
      const task = tasks.get(uid);
      if (task === undefined) return {};
      const audits = talliesOf(task).map(({ model, ...tally }) => ({ validator: nameOf(tally.peerId), ...tally }));
      return { unaudited: unauditedOf(task), ...(audits.length > 0 && { audits }) };
    },
    async stop() {
      await drain.run();
      auditor.stop();
      return store.save();
    },
  };
}

function unauditedOf({ model, learner }: Task): Unaudited | undefined {
  const audit = learner?.audit;
  const unaudited = audit !== undefined && 'unaudited' in audit ? audit.unaudited : unauditedBySpec(model.spec);
  return unaudited && fittingProblem(unaudited);
}

/** The newest version, with the age of its weights. They can be far younger than the version, and so have a far lower norm. */
export async function readCertified(
  { log }: Pick<ValidatorContext, 'log'>,
  versions: Pick<StoredVersions, 'newest' | 'read'>,
  uid: string,
  signal: AbortSignal,
): Promise<Snapshot | undefined> {
  const cid = versions.newest(uid)?.cid;
  if (cid === undefined) return undefined;
  try {
    const { manifest, tensors } = await versions.read(
      cid,
      AbortSignal.any([signal, AbortSignal.timeout(READ_VERSION_MS)]),
    );
    return { age: updatesOf(manifest), tensors };
  } catch (error) {
    signal.throwIfAborted();
    log.debug({ err: error, model: uid }, 'could not read the certified version for an audit');
    return undefined;
  }
}
