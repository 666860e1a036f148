import type { Logger } from 'pino';
import type { Random } from '../../lib/base/index.ts';
import { LearnerStoppedError } from '../../ml/learning/index.ts';
import { type AuditOutcome, drawClaims, type Findings, findingsOf, Suspicion } from '../../network/audit/index.ts';
import { type Charter, isForeign, jobOf, type Member, rollbacksOf, wireName } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { type Admission, admit } from './admit.ts';
import { type AuditBook, keyOf, type Subject } from './audit-book.ts';
import { AuditBudget } from './audit-budget.ts';
import type { AuditRoles } from './audit-roles.ts';
import { type AuditedTask, audited, type Task } from './audited-task.ts';
import type { Examined, Sample } from './examine.ts';

/** `limited`: some of its claims exceed what the validator can have computed, or what the auditor has time for. */
export type CommitmentOutcome = 'accepted' | 'limited' | Exclude<Admission['is'], 'new'>;

export interface AuditorOptions {
  readonly charter: () => Charter | undefined;
  readonly roles: Pick<AuditRoles, 'partner' | 'auditorsOf'>;
  readonly isConvicted: (member: Member) => boolean;
  readonly task: (uid: string) => Task | undefined;
  readonly book: AuditBook;
  readonly examine: (sample: Sample, signal: AbortSignal) => Promise<Examined>;
  /** Must be unpredictable for other validators. */
  readonly random: Random;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly on: {
    readonly commitment: (model: string, outcome: CommitmentOutcome) => void;
    readonly audit: (model: string, outcome: AuditOutcome) => void;
    readonly findings?: (subject: Subject, findings: Findings) => void;
    /** A draw has failed, and is in the book. */
    readonly failure: () => void;
  };
  readonly log: Logger;
}

/** What is known about a subject until the next start. */
interface Watched {
  readonly subject: Subject;
  readonly budget: AuditBudget;
  /** Why its last commitment did not count, so that this is logged once. */
  refusal?: string | undefined;
  /** The failed steps that each other auditor has last reported. */
  readonly failedAt: Map<string, number>;
}

/**
 * Audits other validators: draws from the new claims of each commitment, and writes what it finds into the book.
 *
 * Claims count only when all their draws have an outcome. Claims that cannot be drawn from now are left alone: the next commitment covers them
 * again, and if none does, they earn nothing.
 */
export class Auditor {
  readonly #options: AuditorOptions;
  readonly #watched = new Map<string, Watched>();
  /** By peer id. Only the work for jobs counts, since nothing else is paid. */
  readonly #suspicions = new Map<string, Suspicion>();
  readonly #stop = new AbortController();

  constructor(options: AuditorOptions) {
    this.#options = options;
  }

  /** Resolves when the draws from this report have an outcome. Never rejects. */
  async onReport(from: string, report: Pick<Report, 'charterSeq' | 'models' | 'audits'>): Promise<void> {
    const { roles, isConvicted, log } = this.#options;
    this.#hearFailures(from, report.audits ?? []);
    if (report.models.every(({ commitment }) => commitment === undefined)) return;
    const [charter, sender] = [this.#options.charter(), roles.partner(from)];
    if (charter === undefined || sender === undefined || isConvicted(sender)) return;
    // A newer charter may give the sender another partition.
    if (!isForeign(charter, sender) && report.charterSeq > charter.seq) return;
    const audits = report.models.map(async ({ uid, commitment }) => {
      const task = audited(this.#options.task(uid));
      if (task !== undefined && commitment !== undefined) await this.#audit(commitment, sender, task, charter);
    });
    await Promise.all(audits).catch((error: unknown) => {
      if (!this.#stop.signal.aborted && !(error instanceof LearnerStoppedError))
        log.error({ err: error, validator: sender.name }, 'could not audit a validator');
    });
  }

  /** Forgets the budgets of validators and models that have left. */
  prune(isInCharter: (subject: Subject) => boolean): void {
    for (const [key, { subject }] of this.#watched) if (!isInCharter(subject)) this.#watched.delete(key);
    const members = new Set(this.#options.charter()?.members.map(({ peerId }) => peerId));
    for (const peer of this.#suspicions.keys()) if (!members.has(peer)) this.#suspicions.delete(peer);
  }

  stop(): void {
    this.#stop.abort();
  }

  #hearFailures(from: string, tallies: NonNullable<Report['audits']>): void {
    const { roles, isConvicted, charter } = this.#options;
    const isValidator = (one: Member): boolean => one.peerId === from && one.role === 'validator' && !isConvicted(one);
    for (const { peerId, model, failed } of tallies) {
      const before = this.#watched.get(keyOf({ peerId, model }))?.failedAt.get(from) ?? 0;
      if (failed === before || jobOf(charter() ?? {}, model) === undefined) continue;
      if (roles.partner(peerId) === undefined || !charter()?.members.some(isValidator)) continue;
      this.#watch({ peerId, model }).failedAt.set(from, failed);
      if (failed > before) this.#suspicionOf(peerId).raise();
    }
  }

  #suspicionOf(peer: string): Suspicion {
    const suspicion = this.#suspicions.get(peer) ?? new Suspicion();
    this.#suspicions.set(peer, suspicion);
    return suspicion;
  }

  async #audit(bytes: Uint8Array, sender: Member, task: AuditedTask, charter: Charter): Promise<void> {
    const { book, roles, random, monotonic, on, log } = this.#options;
    const { name, uid } = task.model;
    const watched = this.#watch({ peerId: sender.peerId, model: uid });
    const { subject, budget } = watched;
    const network = wireName(charter);
    const mark = book.mark(subject);
    const admission = admit(bytes, { sender, isForeign: isForeign(charter, sender), network, task, mark });
    const refusal = 'why' in admission ? admission.why : undefined;
    if (refusal !== undefined && watched.refusal === undefined)
      log.info({ validator: sender.name, model: name, why: refusal }, 'a commitment is not counted');
    watched.refusal = refusal;
    if (admission.is !== 'new') return on.commitment(name, admission.is);

    const { signed, first } = admission;
    const auditors = roles.auditorsOf(sender.peerId);
    const count = budget.accept(admission.count, { task, auditors, now: monotonic() });
    on.commitment(name, count < admission.count ? 'limited' : 'accepted');
    if (count === 0) return;
    book.advance(subject, { run: signed.commitment.run, counter: first + count });
    const { open } = budget;
    const known = book.findings(subject);
    const isFirst = known.audited === 0 && open.draws === 0;
    const suspicion = jobOf(charter, uid) && this.#suspicionOf(sender.peerId);
    // A liar could otherwise use up the budget of an honest validator, whose claims would then not be counted.
    const isSuspect = suspicion?.isRaised === true && budget.hasTimeToSpare(monotonic());
    const seen = known.updates + open.claims;
    const { indices, stride } = drawClaims({ count, seen, auditors, isFirst, isSuspect, random });
    open.draws += indices.length;
    open.claims += count;
    try {
      const samples = indices.map((index) => ({ task, signed, counter: first + index }));
      const outcomes = await Promise.all(samples.map((sample) => this.#examine(sample, sender, budget, auditors)));
      const findings = findingsOf({ count, steps: task.steps, stride, outcomes });
      book.add(subject, findings);
      on.findings?.(subject, suspicion?.charge(findings, isSuspect) ?? findings);
      if (outcomes.some((outcome) => outcome !== 'passed')) on.failure();
    } finally {
      open.draws -= indices.length;
      open.claims -= count;
    }
  }

  async #examine(sample: Sample, sender: Member, budget: AuditBudget, auditors: number): Promise<AuditOutcome> {
    const { examine, monotonic, on, log } = this.#options;
    const { task, counter } = sample;
    const { outcome, why, milliseconds } = await examine(sample, this.#stop.signal);
    // The sender has stopped its learner for the same reason, and its states went with it.
    if (outcome === 'unanswered' && this.#hasEnded(task)) throw new LearnerStoppedError('the training has ended');
    if (milliseconds !== undefined) budget.spent(milliseconds, { task, auditors, now: monotonic() });
    on.audit(task.model.name, outcome);
    if (outcome !== 'passed')
      log.info({ validator: sender.name, model: task.model.name, counter, outcome, why }, 'an audit has failed');
    return outcome;
  }

  /** Whether the charter has ended the training of a task. On a busy machine, the own learner stops much later. */
  #hasEnded({ model }: AuditedTask): boolean {
    const charter = this.#options.charter();
    const present = charter?.models.find(({ uid }) => uid === model.uid);
    if (charter === undefined || present === undefined || jobOf(charter, model.uid)?.isClosed === true) return true;
    return present.generation > model.generation || rollbacksOf(present) > rollbacksOf(model);
  }

  #watch(subject: Subject): Watched {
    const watched = this.#watched.get(keyOf(subject)) ?? { subject, budget: new AuditBudget(), failedAt: new Map() };
    this.#watched.set(keyOf(subject), watched);
    return watched;
  }
}
