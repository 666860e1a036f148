import type { Logger } from 'pino';
import { dropOldest } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import type { Address } from '../../../market/chain/index.ts';
import { type ForgeryReport, RequestError } from '../../../network/overlay/index.ts';
import { CheckBudget, type Outcome } from '../../evidence/check-budget.ts';
import type { Case } from './cases.ts';
import { accusedKey, decodeWorkEvidence, isSignedByWorker, type WorkEvidence } from './evidence.ts';
import type { Finding } from './examine.ts';
import type { ForgeryStore } from './store.ts';

/** The sender of the results that this validator has got as a host. */
const SELF = 'self';
const MAX_REMEMBERED = 2048;

export interface ForgeryInboxOptions {
  readonly store: ForgeryStore;
  readonly caseOf: (evidence: ForgeryReport) => Case;
  readonly isLoaded: (model: string) => boolean;
  /** @throws RequestError, MalformedError */
  readonly fetch: (peer: string, announced: ForgeryReport, signal: AbortSignal) => Promise<Uint8Array>;
  readonly examine: (evidence: WorkEvidence, signal: AbortSignal) => Promise<Finding>;
  readonly onFinding: (evidence: WorkEvidence, finding: Finding) => void;
  readonly monotonic: () => number;
  readonly log: Logger;
}

type Offer = ForgeryReport & { readonly sender: string };

/** Examines the own suspect results and those that other validators announce: one at a time, and within a budget. */
export class ForgeryInbox {
  readonly #options: ForgeryInboxOptions;
  readonly #budget = new CheckBudget();
  /** By sender, from its last report. */
  readonly #offers = new Map<string, readonly Offer[]>();
  /** By id, of evidence that has proven nothing. */
  readonly #dismissed = new Map<string, Finding>();

  constructor(options: ForgeryInboxOptions) {
    this.#options = options;
  }

  onReport(sender: string, announced: readonly ForgeryReport[]): void {
    this.#offers.delete(sender);
    if (announced.length > 0)
      this.#offers.set(
        sender,
        announced.map((one) => ({ ...one, sender })),
      );
    dropOldest(this.#offers, MAX_REMEMBERED);
  }

  /** How many announced pieces about a model are due, or may be once the operator has read their deposits. */
  awaited(model: string): number {
    const failed = this.#accused('failed');
    const isAwaited = (offer: Offer): boolean =>
      this.#options.caseOf(offer).canBurn === undefined || this.#isOfUse(offer, failed);
    return this.#unexamined().filter((offer) => offer.model === model && isAwaited(offer)).length;
  }

  /** Whether another validator announces evidence against a worker. */
  isAnnounced(key: Address): boolean {
    return [...this.#offers.values()].flat().some((offer) => offer.key === key);
  }

  /** Calls must not overlap. */
  async checkNext(signal: AbortSignal): Promise<void> {
    const { monotonic, log } = this.#options;
    const begun = monotonic();
    // Tries are counted for each sender, so that none can use up those of true evidence.
    const due = this.#due().map((offer) => ({ offer, sender: offer.sender, id: `${offer.sender}/${offer.id}` }));
    const chosen = this.#budget.choose(due, begun);
    if (chosen === undefined) return;
    const { offer } = chosen;
    const outcome = await this.#check(offer, signal).catch((error: unknown): Outcome => {
      if (!signal.aborted) log.warn({ ...offer, err: error }, 'could not examine evidence against a worker');
      if (error instanceof MalformedError && offer.sender !== SELF) return 'refuted';
      return error instanceof RequestError ? 'failed' : 'undecided';
    });
    // Only wasted time earns a pause. Otherwise many forgers could delay their verdicts until their notice has ended.
    const totalMs = outcome === 'proven' || offer.sender === SELF ? 0 : monotonic() - begun;
    this.#budget.record({ ...chosen, outcome, totalMs, checkMs: 0 }, monotonic());
  }

  /** One proof against a worker is enough. After a failed result, only a forged one could do more. */
  #due(): readonly Offer[] {
    const { store, isLoaded } = this.#options;
    const [proven, failed] = [this.#accused('proven'), this.#accused('failed')];
    for (const { id, key, hasDeposit } of store.list('suspect'))
      if (proven.has(key) || (!hasDeposit && failed.has(key))) store.set(id, 'removed');
    const own = store.list('suspect').map((one) => ({ ...one, sender: SELF }));
    const announced = this.#unexamined().filter((offer) => this.#isOfUse(offer, failed));
    return [...own, ...announced].filter(({ model }) => isLoaded(model));
  }

  #unexamined(): readonly Offer[] {
    const failed = new Set(this.#options.store.list('failed').map(({ id }) => id));
    const proven = this.#accused('proven');
    const isExamined = ({ id, key }: Offer): boolean => proven.has(key) || failed.has(id) || this.#dismissed.has(id);
    return [...this.#offers.values()].flat().filter((offer) => !isExamined(offer));
  }

  #isOfUse(offer: Offer, failed: ReadonlySet<string>): boolean {
    const { canBurn, canDrop, canRollBack } = this.#options.caseOf(offer);
    return canBurn === true || ((canDrop || canRollBack) && !failed.has(offer.key));
  }

  /** The keys of the workers with such evidence against them. */
  #accused(state: 'failed' | 'proven'): ReadonlySet<string> {
    return new Set(this.#options.store.list(state).map(({ key }) => key));
  }

  async #check(offer: Offer, signal: AbortSignal): Promise<Outcome> {
    const { store, fetch, examine, onFinding } = this.#options;
    const { id, sender } = offer;
    const bytes = sender === SELF ? await store.read(id) : await fetch(sender, offer, signal);
    if (bytes === undefined) return 'answered';
    const evidence = decodeWorkEvidence(bytes);
    if (!isSignedByWorker(evidence) || accusedKey(evidence) !== offer.key || evidence.model !== offer.model)
      throw new MalformedError('evidence against a worker', 'the announced worker has not signed it');
    const finding = await examine(evidence, signal);
    if (finding === 'forged') store.add(evidence, 'proven');
    else if (finding === 'failed') store.add(evidence, 'failed');
    else store.set(id, 'removed');
    onFinding(evidence, finding);
    if (finding === 'forged') return 'proven';
    if (sender === SELF) return 'answered';
    // This validator may be the one whose spec is behind.
    if (finding === 'incomparable') return 'undecided';
    this.#dismissed.set(id, finding);
    dropOldest(this.#dismissed, MAX_REMEMBERED);
    // Near a threshold, honest validators can differ.
    return finding === 'passed' ? 'refuted' : 'answered';
  }
}
