import { type Charter, isForeign, isSeat, type Member } from '../../network/membership/index.ts';
import type { RosterSource } from '../roster.ts';

/** The seats of one charter, as one validator sees them. */
interface Seating {
  readonly charter: Charter | undefined;
  readonly seats: readonly Member[];
  readonly isSeat: boolean;
  readonly foreign: readonly Member[];
  /** Of the foreign seats, by peer id. */
  readonly owners: ReadonlyMap<string, string | undefined>;
  readonly partners: readonly Member[];
}

function seatingOf(charter: Charter | undefined, self: string): Seating {
  const seats = charter?.joint === undefined ? [] : charter.members.filter(isSeat);
  const foreign = seats.filter((seat) => isForeign(charter ?? {}, seat));
  const isOurs = seats.some(({ peerId }) => peerId === self);
  const blocked = charter?.joint?.blocked ?? [];
  return {
    charter,
    seats,
    isSeat: isOurs,
    foreign,
    owners: new Map(foreign.map(({ peerId, owner }) => [peerId, owner])),
    partners: isOurs ? foreign.filter(({ owner = '' }) => !blocked.includes(owner)) : [],
  };
}

/** The seats of a joint network in the active charter. They are sorted out once for each charter. */
export class SeatRoster {
  readonly #source: RosterSource;
  #cached: Seating | undefined;

  constructor(source: RosterSource) {
    this.#source = source;
  }

  /** Whether this validator is a seat of a joint network. */
  readonly isSeat = (): boolean => this.#seating().isSeat;

  /** The seats of all owners; none in a network of one owner. */
  readonly seats = (): readonly Member[] => this.#seating().seats;

  /** The seats of other owners. */
  readonly foreign = (): readonly Member[] => this.#seating().foreign;

  /** The owner of a foreign seat; undefined for any other peer. */
  readonly ownerOf = (peer: string): string | undefined => this.#seating().owners.get(peer);

  /** The foreign seats that this validator should be connected to. */
  readonly partners = (): readonly Member[] => this.#seating().partners;

  /** The foreign seats that are connected. */
  readonly foreignPeers = (): readonly string[] => {
    const partners = this.partners().map(({ peerId }) => peerId);
    return partners.length === 0 ? [] : this.#source.overlay.peers().filter((peer) => partners.includes(peer));
  };

  #seating(): Seating {
    const charter = this.#source.charter();
    const { peerId } = this.#source.overlay;
    if (this.#cached === undefined || this.#cached.charter !== charter) this.#cached = seatingOf(charter, peerId);
    return this.#cached;
  }
}
