import { errorMessage } from '../../lib/base/index.ts';
import type { CertifiedStatement } from '../../market/chain/index.ts';
import { type HeldStatement, isAcceptable } from './calls.ts';
import { pollMs, type Round } from './follower.ts';
import type { Reporting } from './reporting.ts';

/** A validator is asked again after so many rounds at the earliest. */
const ROUNDS_BETWEEN = 4;

export type FetchFrom = (validator: Reporting, signal: AbortSignal) => Promise<readonly CertifiedStatement[]>;

/**
 * The certified statements that are still to be sent. Only the contract checks their signatures, so one that it refuses is dropped, and
 * another validator is asked.
 */
export class Statements {
  readonly #fetch: FetchFrom;
  /** By period. */
  readonly #held = new Map<number, HeldStatement>();
  /** When each validator was last asked, by peer id. Unix ms. */
  readonly #askedAt = new Map<string, number>();

  constructor(fetch: FetchFrom) {
    this.#fetch = fetch;
  }

  /** Asks at most one validator, if one reports a statement that is missing. */
  async refresh(
    context: Round & { readonly now: number; readonly validators: readonly Reporting[] },
  ): Promise<readonly HeldStatement[]> {
    const { view, now, validators, outcomes, signal, log } = context;
    for (const period of this.#held.keys()) if (!isAcceptable(period, view, now)) this.#held.delete(period);
    for (const { call, error } of outcomes)
      if (call.do === 'settle' && error?.reason === 'Reverted') this.#held.delete(call.certified.statement.period);
    for (const peerId of this.#askedAt.keys())
      if (!validators.some((one) => one.peerId === peerId)) this.#askedAt.delete(peerId);
    const isMissing = (period: number): boolean => isAcceptable(period, view, now) && !this.#held.has(period);
    const waited = ({ peerId }: Reporting): number => Math.abs(now - (this.#askedAt.get(peerId) ?? 0));
    const [next] = validators
      .filter(({ report: { statement } }) => statement !== undefined && isMissing(statement.period))
      .filter((one) => waited(one) >= ROUNDS_BETWEEN * pollMs(view.periodSeconds))
      .sort((a, b) => waited(b) - waited(a));
    if (next === undefined) return [...this.#held.values()];
    this.#askedAt.set(next.peerId, now);
    try {
      for (const certified of await this.#fetch(next, signal))
        if (isMissing(certified.statement.period))
          this.#held.set(certified.statement.period, { certified, since: now });
    } catch (error) {
      log.warn({ node: next.name, err: errorMessage(error) }, 'statements cannot be fetched, asking another validator');
    }
    return [...this.#held.values()];
  }
}
