import type { Random } from '../../lib/base/index.ts';
import type { Charter, Member } from '../../network/membership/index.ts';
import { reportLimits } from '../../network/overlay/index.ts';
import {
  type Evidence,
  EvidenceInbox,
  type EvidenceStore,
  encodeEvidence,
  isAgainstMember,
  type ReputationBook,
} from '../../network/trust/index.ts';

export interface EvidenceExchangeOptions {
  readonly store: EvidenceStore;
  readonly reputation: Pick<ReputationBook, 'convict' | 'interaction'>;
  readonly charter: () => Charter | undefined;
  /** Whether there is evidence of another kind against a member. Default: there is none. */
  readonly isConvicted?: (member: Member) => boolean;
  /** Stores something; a full volume is reported as a problem. */
  readonly writing: (write: () => Promise<void>) => void;
  readonly random: Random;
}

/**
 * Passes evidence of double votes on with the reports of validators, so that all of them and the operator know it. The reputation of convicted
 * validators becomes 0.
 */
export class EvidenceExchange {
  readonly #options: EvidenceExchangeOptions;
  readonly #inbox = new EvidenceInbox();

  constructor(options: EvidenceExchangeOptions) {
    this.#options = options;
    options.store.onAdded(() => this.convict());
  }

  /** A new charter applies: other stake keys may belong to members now. */
  follow(): void {
    this.#inbox.reset();
    this.convict();
  }

  /** Takes the evidence in a report of another member. */
  onReport(from: string, reported: readonly Uint8Array[]): void {
    const { reputation } = this.#options;
    for (const bytes of reported) {
      const evidence = this.#inbox.take(bytes);
      if (evidence === 'malformed') reputation.interaction(from, 'malformed');
      if (typeof evidence !== 'string') this.add(evidence);
    }
  }

  /** Keeps valid evidence, if it is against a member. */
  add(evidence: Evidence): void {
    const { store, charter, writing } = this.#options;
    if (isAgainstMember(evidence, charter())) writing(async () => void (await store.add(evidence)));
  }

  /** Evidence for the next report: some of it at random, if there is more than fits. @param network only votes with this name */
  next(network?: string): readonly Uint8Array[] {
    const { store, charter, random } = this.#options;
    const keys = new Set(charter()?.members.map(({ stakeKey }) => stakeKey));
    const kept = store.list().filter(({ a }) => network === undefined || a.vote.network === network);
    const newest = new Map(kept.map((evidence) => [evidence.a.vote.voter, evidence]));
    const all = [...newest.values()].filter(({ a }) => keys.has(a.vote.voter));
    const from = Math.floor(random() * all.length);
    return [...all.slice(from), ...all.slice(0, from)].slice(0, reportLimits.evidence).map(encodeEvidence);
  }

  /** Tells the reputation book which members there is evidence against. The rest of the validator asks it. */
  convict(): void {
    const { store, reputation, charter, isConvicted } = this.#options;
    const guilty = (charter()?.members ?? []).filter((member) => store.has(member.stakeKey) || isConvicted?.(member));
    reputation.convict(new Set(guilty.map(({ peerId }) => peerId)));
  }
}
