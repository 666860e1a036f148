import { trains } from '../../api/index.ts';
import { deepEqual, FULL_FACTOR } from '../../lib/base/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { cappedWeights, type VotingSet, weightIn } from '../../network/trust/index.ts';

/** How much the vote of a member counts. */
export interface CharteredVote {
  /** Its stake as the newest voting set has it: capped, and 0 if it is left out. */
  readonly weight: number;
  /** In percent. */
  readonly factor: number;
}

/** By peer id. */
function votesOf({ members, models }: Charter, sets: ReadonlyMap<string, VotingSet>): Map<string, CharteredVote> {
  const newest = models.map(({ spec, voting }) => ({
    spec,
    set: sets.get(voting?.findLast((one) => one.set !== '')?.set ?? ''),
  }));
  return new Map(
    cappedWeights(members).map((member) => {
      const { peerId, stakeKey, weight, factor = FULL_FACTOR } = member;
      const set = newest.find((one) => one.set !== undefined && trains(member, one.spec))?.set;
      return [peerId, { weight: set === undefined ? weight : (weightIn(set, stakeKey) ?? 0), factor }];
    }),
  );
}

interface Recorded {
  readonly charter: Charter;
  readonly votes: ReadonlyMap<string, CharteredVote>;
  /** What else the statuses of all validators show of it. */
  readonly shown: unknown;
}

/**
 * Peer ids in the charter of each network, as last recorded in its ConfigMap. A validator gets a pod only once it is among
 * them.
 */
export class CharteredPeers {
  /** By `namespace/network`. */
  readonly #recorded = new Map<string, Recorded>();
  /** Networks whose charter cannot be recorded, since a foreign ConfigMap has its name. */
  readonly #nameTaken = new Set<string>();

  /** Remembers a recorded charter. @returns peer ids that were not in the last one or had another vote there, or all if its name was taken before or `shown` has changed */
  replace(
    network: string,
    charter: Charter,
    sets: ReadonlyMap<string, VotingSet>,
    shown?: unknown,
  ): ReadonlySet<string> {
    const wasTaken = this.#nameTaken.delete(network);
    const last = this.#recorded.get(network);
    const before = wasTaken || !deepEqual(last?.shown, shown) ? undefined : last?.votes;
    const votes = votesOf(charter, sets);
    this.#recorded.set(network, { charter, votes, shown });
    return new Set([...votes].flatMap(([peerId, vote]) => (deepEqual(before?.get(peerId), vote) ? [] : peerId)));
  }

  /** Undefined for a peer that is not in the charter, and until the charter was read. */
  voteOf(network: string, peerId: string): CharteredVote | undefined {
    return this.#recorded.get(network)?.votes.get(peerId);
  }

  /** Undefined until it was read. */
  charterOf(network: string): Charter | undefined {
    return this.#recorded.get(network)?.charter;
  }

  has(network: string, peerId: string): boolean {
    return this.voteOf(network, peerId) !== undefined;
  }

  /** Whether a foreign ConfigMap has the charter's name. */
  isNameTaken(network: string): boolean {
    return this.#nameTaken.has(network);
  }

  /** @returns whether this was not known yet */
  markNameTaken(network: string): boolean {
    const isNew = !this.#nameTaken.has(network);
    this.#nameTaken.add(network);
    return isNew;
  }

  forget(network: string): void {
    this.#nameTaken.delete(network);
    this.#recorded.delete(network);
  }

  /** For an operator that no longer leads: another one records charters now. */
  forgetAll(): void {
    this.#recorded.clear();
    this.#nameTaken.clear();
  }
}
