import { type Agreement, agreementDigest, seatsOf, votingSetOfAgreement } from '../../../src/network/joint/index.ts';
import {
  type SignedVote,
  Tally,
  type VotingSet,
  verifyCertificate,
  weightIn,
} from '../../../src/network/trust/index.ts';

export const VERSIONS = ['one version', 'another version'] as const;

/** A vote, with the agreement under which it was cast. */
export interface Ballot {
  readonly agreement: Agreement;
  readonly signed: SignedVote;
}

const sets = new Map<string, VotingSet>();
const signature = new Uint8Array(64);
/** Nobody forges votes here. A tally then keeps the first of two votes, although it would drop both: that only makes conflicts easier. */
const verify = (): boolean => true;

function setOf(agreement: Agreement): VotingSet {
  const key = agreement.owners.map(({ owner, weight, seats }) => `${owner} ${weight} ${seats.length}`).join();
  const set = sets.get(key) ?? votingSetOfAgreement(agreement);
  sets.set(key, set);
  return set;
}

/** The votes of an owner's seats, by the names of the seats. */
export function ballotsOf(
  agreement: Agreement,
  owner: string,
  age: number,
  version: string,
): ReadonlyMap<string, Ballot> {
  const about = { v: 2, network: 'ward', model: 'uid-1', age, version, set: setOf(agreement).digest } as const;
  const seats = seatsOf(agreement).filter((seat) => seat.owner === owner);
  return new Map(
    seats.map(({ name, stakeKey }) => [
      name,
      { agreement, signed: { vote: { ...about, voter: stakeKey }, signature } },
    ]),
  );
}

/** Counts votes for any number of observers, and remembers what they have certified. */
export class Counting {
  readonly #tallies = new Map<string, Tally>();
  /** Versions by agreement and height. */
  readonly certified = new Map<string, Set<string>>();
  readonly #quorumOf: (agreement: Agreement) => string;

  constructor(quorumOf: (agreement: Agreement) => string) {
    this.#quorumOf = quorumOf;
  }

  count(observer: string, { agreement, signed }: Ballot): void {
    const { age, version, voter } = signed.vote;
    const set = setOf(agreement);
    const key = `${observer} ${set.digest}`;
    const tally = this.#tallies.get(key) ?? new Tally(verify);
    this.#tallies.set(key, tally);
    if (tally.votes(age, VERSIONS.find((other) => other !== version)!).some(({ vote }) => vote.voter === voter)) return;
    tally.add(signed, weightIn(set, voter));
    const rules = { quorum: this.#quorumOf(agreement), minimumVoters: 1 };
    const certificate = tally.certifyInSet(age, version, set, rules);
    if (certificate === undefined || !verifyCertificate(certificate, [], rules, { set, verify }).ok) return;
    const height = `height ${age} under agreement ${agreement.number} (${agreementDigest(agreement).slice(0, 8)})`;
    this.certified.set(height, (this.certified.get(height) ?? new Set<string>()).add(version));
  }
}
