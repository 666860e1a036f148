/** With whom a validator averages its weights in a round, and in which order. See ADR 104. */
import type { TrainingModel } from '../../../../network/membership/index.ts';
import { isQuorum, weightOf } from '../../../../network/trust/index.ts';
import type { Topology } from '../../../topology.ts';
import { partnersOf } from './round-partners.ts';

/**
 * - `fleet`: the partners of the round, in a network of one owner.
 * - `ownSeats`: the other seats of the own owner, for a seat.
 * - `followers`: its validators without a seat. They send what they have trained, and get the result of the round.
 * - `owners`: the seats of other owners, which send the average of their fleets.
 * - `leaders`: the seats of the own owner, for a validator without a seat.
 */
export type Circle = 'fleet' | 'ownSeats' | 'followers' | 'owners' | 'leaders';

export interface CirclesOptions {
  readonly model: TrainingModel;
  readonly self: string;
  /** The trainers of the own owner, this one included. */
  readonly members: () => readonly string[];
  readonly isConvicted?: ((peer: string) => boolean) | undefined;
  /** Undefined in a network of one owner. */
  readonly joint: () => Pick<Topology, 'voters' | 'partners' | 'peers' | 'ownerOf'> | undefined;
}

/** The round that is asked about. */
export interface Round {
  readonly age: number;
  readonly isLast: boolean;
}

export class Circles {
  readonly #options: CirclesOptions;

  constructor(options: CirclesOptions) {
    this.#options = options;
  }

  /** The circles whose weights are averaged after training. Each step begins when the one before it is merged. */
  steps(): readonly (readonly Circle[])[] {
    if (this.#options.joint() === undefined) return [['fleet']];
    return this.#isSeat(this.#options.self) ? [['ownSeats', 'followers'], ['owners']] : [['leaders']];
  }

  /** Undefined for a peer with which this validator exchanges no weights. */
  of(peer: string): Circle | undefined {
    const joint = this.#options.joint();
    if (joint === undefined) return 'fleet';
    const [isSeat, isForeign] = [this.#isSeat(peer), joint.ownerOf(peer) !== undefined];
    if (!this.#isSeat(this.#options.self)) return isSeat && !isForeign ? 'leaders' : undefined;
    if (isForeign) return 'owners';
    return isSeat ? 'ownSeats' : 'followers';
  }

  /** Who a peer speaks for. The weights of one of a party's peers are enough. */
  partyOf(peer: string): string {
    const owner = this.#options.joint()?.ownerOf(peer);
    if (owner !== undefined) return `owner ${owner}`;
    return this.of(peer) === 'leaders' ? 'leaders' : peer;
  }

  /** All other trainers that this validator deals with. */
  others(): readonly string[] {
    const { members, self, joint } = this.#options;
    const foreign = (joint()?.partners() ?? []).map(({ peerId }) => peerId);
    return [...members(), ...foreign].filter((peer) => peer !== self && this.of(peer) !== undefined);
  }

  partners(circle: Circle, { age, isLast }: Round): ReturnType<typeof partnersOf> {
    const { model, self, members } = this.#options;
    if (circle === 'fleet')
      return partnersOf(age, { ...model.spec.learning, uid: model.uid, self, members: members(), isLast });
    const peers = this.others().filter((peer) => this.of(peer) === circle);
    return { receivers: peers, senders: peers };
  }

  /** Whether a seat of another owner only dials out, and is not connected to this one. Its reports can come through a third owner. */
  isOutOfReach(peer: string): boolean {
    const joint = this.#options.joint();
    const seat = joint?.partners().find(({ peerId }) => peerId === peer);
    return seat?.addresses.length === 0 && joint?.peers().includes(peer) === false;
  }

  /** Whether rounds are of use without these trainers. They are not if the rest could certify nothing. */
  canDoWithout(missing: readonly string[]): boolean {
    const { model, members, isConvicted } = this.#options;
    const seats = this.#options.joint()?.voters();
    if (seats === undefined) return 2 * missing.length < members().filter((peer) => !isConvicted?.(peer)).length;
    const present = seats.filter(({ peerId }) => !missing.includes(peerId));
    return isQuorum({ weight: weightOf(present), voters: present.length }, weightOf(seats), model.spec.versions);
  }

  #isSeat(peer: string): boolean {
    return (this.#options.joint()?.voters() ?? []).some(({ peerId }) => peerId === peer);
  }
}
