import { isDeepStrictEqual } from 'node:util';
import type { Member } from '../../network/membership/index.ts';
import { isRater, type ReputationReport } from '../../network/overlay/index.ts';
import { aggregate } from '../../network/trust/index.ts';
import type { Reputation } from './received-report.ts';

/**
 * Reputation of each validator of a network, aggregated over what its raters report. A rating is kept until its author changes it or leaves, since
 * a report may not have space for all.
 */
export class Reputations {
  #validators: ReadonlyMap<string, Pick<Member, 'weight'>>;
  /** By peer id of the validator that is rated, then by peer id of the reporter. */
  readonly #ratings = new Map<string, Map<string, ReputationReport>>();
  /** Aggregates by peer id, computed when asked for and dropped when a rating changes. */
  readonly #aggregates = new Map<string, Reputation | undefined>();

  /** @param validators by peer id */
  constructor(validators: ReadonlyMap<string, Pick<Member, 'weight'>>) {
    this.#validators = validators;
  }

  /** Applies a new list of validators, and forgets ratings by and of those that left. */
  adopt(validators: ReadonlyMap<string, Pick<Member, 'weight'>>): void {
    this.#validators = validators;
    this.#aggregates.clear();
    for (const [peerId, ratings] of this.#ratings) {
      for (const reporter of ratings.keys()) if (!validators.has(reporter)) ratings.delete(reporter);
      if (!validators.has(peerId) || ratings.size === 0) this.#ratings.delete(peerId);
    }
  }

  /** Takes what a validator reports about others. */
  add(reporter: string, ratings: readonly ReputationReport[]): void {
    for (const rating of ratings) {
      const { peerId } = rating;
      if (peerId === reporter || !this.#validators.has(peerId)) continue;
      const all = this.#ratings.get(peerId) ?? new Map<string, ReputationReport>();
      if (isDeepStrictEqual(all.get(reporter), rating)) continue;
      this.#ratings.set(peerId, all.set(reporter, rating));
      this.#aggregates.delete(peerId);
    }
  }

  /** Deletes what a validator has reported about others. */
  forget(reporter: string): void {
    for (const ratings of this.#ratings.values()) ratings.delete(reporter);
    this.#aggregates.clear();
  }

  /** Reputation of a validator; undefined if no other validator has rated it. */
  of(peerId: string): Reputation | undefined {
    if (this.#aggregates.has(peerId)) return this.#aggregates.get(peerId);
    const { size } = this.#validators;
    const counted = [...(this.#ratings.get(peerId) ?? [])].filter(([reporter]) => isRater(reporter, peerId, size));
    const reputation =
      counted.length === 0
        ? undefined
        : aggregate(
            counted.map(([reporter, rating]) => ({ ...rating, weight: this.#validators.get(reporter)?.weight ?? 0 })),
          );
    this.#aggregates.set(peerId, reputation);
    return reputation;
  }
}
