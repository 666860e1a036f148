import { dropOldest } from '../../lib/base/index.ts';
import { type Address, addressOfKey } from '../../market/chain/index.ts';
import { MAX_CHARTER_KEYS, type Member } from '../../network/membership/index.ts';
import { isRater } from '../../network/overlay/index.ts';
import type { Topology } from '../topology.ts';

/** A validator that can have a deposit. */
export interface Voter extends Member {
  /** The address of its stake key. */
  readonly key: Address;
}

/** The validators of one owner, or the seats of a joint network, with the addresses of their keys. */
export class Voters {
  readonly #current: Topology['voters'];
  /** By stake key; undefined for one that is no point of the curve. */
  readonly #addresses = new Map<string, Address | undefined>();
  #members: readonly Member[] = [];
  #byPeer = new Map<string, Voter>();
  #byKey = new Map<Address, Voter>();

  constructor(current: Topology['voters']) {
    this.#current = current;
  }

  all(): readonly Voter[] {
    this.#follow();
    return [...this.#byKey.values()];
  }

  readonly of = (peerId: string): Voter | undefined => {
    this.#follow();
    return this.#byPeer.get(peerId);
  };

  /** See Facts.isPaired. */
  readonly isPaired = (auditor: Address, audited: Address): boolean => {
    const [one, other] = [this.#byKey.get(auditor), this.#byKey.get(audited)];
    return one !== undefined && other !== undefined && isRater(one.peerId, other.peerId, this.#members.length);
  };

  #follow(): void {
    const members = this.#current();
    if (members === this.#members) return;
    this.#members = members;
    const voters = members.flatMap((member) => {
      const key = this.#addressOf(member.stakeKey);
      return key === undefined ? [] : [{ ...member, key }];
    });
    this.#byKey = new Map(voters.map((voter) => [voter.key, voter]));
    this.#byPeer = new Map([...this.#byKey.values()].map((voter) => [voter.peerId, voter]));
  }

  #addressOf(stakeKey: string): Address | undefined {
    if (this.#addresses.has(stakeKey)) return this.#addresses.get(stakeKey);
    let address: Address | undefined;
    try {
      address = addressOfKey(stakeKey);
    } catch {
      address = undefined; // it has no stake key
    }
    this.#addresses.set(stakeKey, address);
    dropOldest(this.#addresses, 2 * MAX_CHARTER_KEYS);
    return address;
  }
}
