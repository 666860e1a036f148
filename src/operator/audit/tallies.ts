import { type Credit, creditOf, NO_TALLY, type Tally } from '../../network/audit/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { isRater, type Report } from '../../network/overlay/index.ts';
import type { NetworkReports } from '../reports/network-reports.ts';

/** How long a tally counts after it was last reported. Tallies that do not fit into one report are sent in turn. */
export const TALLY_KEPT_MS = 15 * 60_000;

/** What the validators of one network report of each other's work. Times are monotonic ms. */
export class AuditTallies {
  /** By uid of the model, then by peer id of the validator that is audited, then by peer id of the auditor. */
  readonly #models = new Map<string, Map<string, Map<string, { readonly tally: Tally; readonly at: number }>>>();
  readonly #reports: NetworkReports;
  #charter: Charter | undefined;
  /** Peer ids of the validators in that charter. */
  #validators: ReadonlySet<string> = new Set();

  constructor(reports: NetworkReports) {
    this.#reports = reports;
  }

  /** After a new charter, forgets the models without audits and the validators that have left. */
  #followCharter(): void {
    if (this.#charter === this.#reports.charter) return;
    this.#charter = this.#reports.charter;
    this.#validators = new Set([...this.#reports.validators].map(({ peerId }) => peerId));
    const { models } = this.#charter;
    const uids = new Set(models.flatMap(({ uid, spec }) => (spec.learning.audit === undefined ? [] : [uid])));
    for (const uid of uids) if (!this.#models.has(uid)) this.#models.set(uid, new Map());
    for (const [uid, audited] of this.#models) {
      if (!uids.has(uid)) this.#models.delete(uid);
      for (const byPeerId of [audited, ...audited.values()])
        for (const peerId of byPeerId.keys()) if (!this.#validators.has(peerId)) byPeerId.delete(peerId);
    }
  }

  /** Takes the tallies in a validator's report. */
  add(auditor: string, { audits = [] }: Pick<Report, 'audits'>, at: number): void {
    this.#followCharter();
    for (const { model, peerId, ...tally } of audits) {
      const audited = this.#models.get(model);
      if (audited === undefined || peerId === auditor || !this.#validators.has(peerId)) continue;
      audited.set(peerId, (audited.get(peerId) ?? new Map()).set(auditor, { tally, at }));
    }
  }

  /**
   * The work of a validator on a model, as its raters have seen it; undefined if none has a current tally. Keys with evidence against them
   * neither audit nor earn.
   * @param name of the ValidatorNode
   */
  credit(name: string, uid: string, now: number): Credit | undefined {
    this.#followCharter();
    const reports = this.#reports;
    const validators = [...reports.validators];
    const peerId = validators.find((one) => one.name === name)?.peerId ?? '';
    const reported = this.#models.get(uid)?.get(peerId);
    let isSeen = false;
    const tallies = validators.flatMap(({ peerId: auditor, weight }) => {
      if (reports.isConvicted(auditor) || !isRater(auditor, peerId, validators.length)) return [];
      // One that runs the model with audits now also counts if it has seen no work.
      const model = reports.reportOf(auditor)?.models.find((one) => one.uid === uid);
      const isActive = !reports.isSilent(auditor) && model !== undefined && model.unaudited === undefined;
      const last = reported?.get(auditor);
      if (last === undefined || now - last.at > TALLY_KEPT_MS) return isActive ? [{ ...NO_TALLY, weight }] : [];
      isSeen = true;
      return [{ ...last.tally, weight }];
    });
    return isSeen ? { ...creditOf(tallies), ...(reports.isConvicted(peerId) && { credited: 0 }) } : undefined;
  }

  /** Whether a current tally has audited steps of a model. */
  hasAudits(uid: string, now: number): boolean {
    this.#followCharter();
    for (const reported of this.#models.get(uid)?.values() ?? [])
      for (const { tally, at } of reported.values()) if (tally.audited > 0 && now - at <= TALLY_KEPT_MS) return true;
    return false;
  }
}
