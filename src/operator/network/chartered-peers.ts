import { deepEqual, FULL_FACTOR } from '../../base/index.ts';
import type { ChainCharter, Charter } from '../../membership/index.ts';
import { cappedWeights, type VotingSet, weightIn } from '../../trust/index.ts';

/** How much the vote of a member counts. */
export interface CharteredVote {
  /** Its stake as the newest voting set has it: capped, and 0 if it is left out. */
  readonly weight: number;
  /** In percent. */
  readonly factor: number;
}

/** By peer id. */
function votesOf({ members, models }: Charter, sets: ReadonlyMap<string, VotingSet>): Map<string, CharteredVote> {
  const [set] = models.flatMap(({ voting }) => sets.get(voting?.findLast((one) => one.set !== '')?.set ?? '') ?? []);
  return new Map(
    cappedWeights(members).map(({ peerId, stakeKey, weight, factor = FULL_FACTOR }) => [
      peerId,
      { weight: set === undefined ? weight : (weightIn(set, stakeKey) ?? 0), factor },
    ]),
  );
}

const termsOfDeposits = (chain: ChainCharter | undefined): unknown => [
  chain?.network,
  chain?.stakes,
  chain?.withdrawal,
];

/**
 * Peer ids in the charter of each network, as last recorded in its ConfigMap. A validator gets a pod only once it is among
 * them.
 */
export class CharteredPeers {
  /** By `namespace/network`. */
  readonly #peerIds = new Map<string, ReadonlyMap<string, CharteredVote>>();
  readonly #chains = new Map<string, { readonly charter: ChainCharter | undefined }>();
  /** Networks whose charter cannot be recorded, since a foreign ConfigMap has its name. */
  readonly #nameTaken = new Set<string>();

  /** Remembers a recorded charter. @returns peer ids that were not in the last one or had another vote there, or all if its name was taken before or its chain has changed */
  replace(network: string, charter: Charter, sets: ReadonlyMap<string, VotingSet>): ReadonlySet<string> {
    const wasTaken = this.#nameTaken.delete(network);
    const isSameChain = deepEqual(termsOfDeposits(this.#chains.get(network)?.charter), termsOfDeposits(charter.chain));
    const before = wasTaken || !isSameChain ? undefined : this.#peerIds.get(network);
    this.#chains.set(network, { charter: charter.chain });
    const votes = votesOf(charter, sets);
    this.#peerIds.set(network, votes);
    return new Set([...votes].flatMap(([peerId, vote]) => (deepEqual(before?.get(peerId), vote) ? [] : peerId)));
  }

  /** Undefined for a peer that is not in the charter, and until the charter was read. */
  voteOf(network: string, peerId: string): CharteredVote | undefined {
    return this.#peerIds.get(network)?.get(peerId);
  }

  /** What the charter says of a chain; undefined until it was read. */
  chainOf(network: string): { readonly charter: ChainCharter | undefined } | undefined {
    return this.#chains.get(network);
  }

  has(network: string, peerId: string): boolean {
    return this.#peerIds.get(network)?.has(peerId) ?? false;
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
    this.#peerIds.delete(network);
    this.#chains.delete(network);
  }

  /** For an operator that no longer leads: another one records charters now. */
  forgetAll(): void {
    this.#peerIds.clear();
    this.#chains.clear();
    this.#nameTaken.clear();
  }
}
