import { type Credit, creditOf, NO_TALLY, type Tally } from '../../audit/index.ts';
import type { Charter, Member } from '../../membership/index.ts';
import { isRater, type Report } from '../../overlay/index.ts';

/** How long a tally counts after it was last reported. Tallies that do not fit into one report are sent in turn. */
export const TALLY_KEPT_MS = 15 * 60_000;

/** A validator whose tallies count. */
export interface Auditor extends Pick<Member, 'peerId' | 'weight'> {
  /** It runs the model with audits now, so it also counts if it has seen no work. */
  readonly isActive: boolean;
}

/** What the validators of one network report of each other's work. Times are monotonic ms. */
export class AuditTallies {
  /** By uid of the model, then by peer id of the validator that is audited, then by peer id of the auditor. */
  readonly #models = new Map<string, Map<string, Map<string, { readonly tally: Tally; readonly at: number }>>>();
  #validators: ReadonlyMap<string, unknown> = new Map();

  /**
   * Applies a charter, and forgets the models without audits and the validators that have left.
   * @param validators by peer id
   */
  adopt({ models }: Charter, validators: ReadonlyMap<string, unknown>): void {
    this.#validators = validators;
    const uids = new Set(models.flatMap(({ uid, spec }) => (spec.learning.audit === undefined ? [] : [uid])));
    for (const uid of uids) if (!this.#models.has(uid)) this.#models.set(uid, new Map());
    for (const [uid, audited] of this.#models) {
      if (!uids.has(uid)) this.#models.delete(uid);
      for (const byPeerId of [audited, ...audited.values()])
        for (const peerId of byPeerId.keys()) if (!validators.has(peerId)) byPeerId.delete(peerId);
    }
  }

  /** Takes the tallies in a validator's report. */
  add(auditor: string, { audits = [] }: Pick<Report, 'audits'>, at: number): void {
    for (const { model, peerId, ...tally } of audits) {
      const audited = this.#models.get(model);
      if (audited === undefined || peerId === auditor || !this.#validators.has(peerId)) continue;
      audited.set(peerId, (audited.get(peerId) ?? new Map()).set(auditor, { tally, at }));
    }
  }

  /** The work of a validator on a model, as its raters among `auditors` have seen it; undefined if none has a current tally. */
  credit(uid: string, peerId: string, auditors: readonly Auditor[], now: number): Credit | undefined {
    const reported = this.#models.get(uid)?.get(peerId);
    let isSeen = false;
    const tallies = auditors.flatMap(({ peerId: auditor, weight, isActive }) => {
      if (!isRater(auditor, peerId, this.#validators.size)) return [];
      const last = reported?.get(auditor);
      if (last === undefined || now - last.at > TALLY_KEPT_MS) return isActive ? [{ ...NO_TALLY, weight }] : [];
      isSeen = true;
      return [{ ...last.tally, weight }];
    });
    return isSeen ? creditOf(tallies) : undefined;
  }

  /** Whether a current tally has audited steps of a model. */
  hasAudits(uid: string, now: number): boolean {
    for (const reported of this.#models.get(uid)?.values() ?? [])
      for (const { tally, at } of reported.values()) if (tally.audited > 0 && now - at <= TALLY_KEPT_MS) return true;
    return false;
  }
}
