/**
 * Closer audits of a validator that has failed one. Pure. See ADR 126.
 *
 * Silence is no evidence, and a single auditor is hardly believed, since it may lie. With many auditors, each draws so rarely that most
 * would never see a cheat. So the word of one makes all look closer, and each then doubts only what it has seen itself.
 */
import type { Findings } from './findings.ts';

/** A suspect is drawn from this many times as often. Validators answer up to ten times the usual draws. */
export const SUSPECT_FACTOR = 8;
/** A suspicion lasts for this many updates. About 150 invented ones pass before the first is drawn, which is 3 % of these. */
export const SUSPECT_UPDATES = 5000;
/** For each step that a suspect's unanswered draw stands for, this many of its later steps are doubted too. */
const SURCHARGE = 3;
/** They are spread out, so that many auditors doubt in the same periods. */
const MAX_SURCHARGED_SHARE = 1 / 8;

/** What one auditor holds against one validator, over all jobs. */
export class Suspicion {
  #updatesLeft = 0;
  #surcharge = 0;

  get isRaised(): boolean {
    return this.#updatesLeft > 0;
  }

  /** Another auditor says that a draw has failed. */
  raise(): void {
    this.#updatesLeft = SUSPECT_UPDATES;
  }

  /**
   * Notes the own findings about new claims, and returns them as they count for pay.
   * @param wasRaised whether they were drawn under the suspicion
   */
  charge(findings: Findings, wasRaised: boolean): Findings {
    this.#updatesLeft = findings.faults > 0 ? SUSPECT_UPDATES : this.#updatesLeft - findings.updates;
    if (wasRaised) this.#surcharge += SURCHARGE * findings.faulty;
    const due = Math.min(this.#surcharge, MAX_SURCHARGED_SHARE * findings.claimed);
    this.#surcharge -= due;
    return { ...findings, doubted: findings.doubted + due };
  }
}
