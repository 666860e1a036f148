import { deepEqual } from '../base/index.ts';
import type { PartitionSlot } from '../data/index.ts';
import type { SeatView } from '../learning/index.ts';
import { type Charter, isCurrent, isForeign, isSeat, localMembers, type Member } from '../membership/index.ts';
import type { Overlay } from '../overlay/index.ts';

/** Compares numbers within names as numbers. */
const byName = new Intl.Collator('en', { numeric: true });
/** Sorted validators of each charter, including expired members. Cached, since a charter is immutable and read often. */
const ordered = new WeakMap<Charter, readonly Member[]>();

/** The validators of an active charter, without the seats of other owners, in natural sort order of their names. */
export function validatorsOf(charter: Charter | undefined, nowSeconds: number): readonly Member[] {
  if (charter === undefined) return [];
  let all = ordered.get(charter);
  if (all === undefined) {
    all = localMembers(charter)
      .filter(({ role }) => role === 'validator')
      .toSorted((a, b) => byName.compare(a.name, b.name));
    ordered.set(charter, all);
  }
  return all.filter((member) => isCurrent(member, nowSeconds));
}

/** The part of a shared data set that a validator trains on, by its position among the validators. All of it for a non-member. */
export function slotOf(validators: readonly Member[], peerId: string): PartitionSlot {
  const index = validators.findIndex((member) => member.peerId === peerId);
  return index === -1 ? { index: 0, of: 1 } : { index, of: validators.length };
}

/** The validators of the active charter. Seats of other owners are left out, except where a method names them. */
export class Roster {
  readonly #overlay: Pick<Overlay, 'peerId' | 'charter' | 'peers'>;
  readonly #now: () => number;
  #ids: readonly string[] = [];

  /** @param now unix milliseconds */
  constructor(overlay: Pick<Overlay, 'peerId' | 'charter' | 'peers'>, now: () => number) {
    this.#overlay = overlay;
    this.#now = now;
  }

  /** All, this one included while it is a member. */
  readonly validators = (): readonly Member[] => validatorsOf(this.#overlay.charter, this.#now() / 1000);

  readonly others = (): readonly Member[] => this.validators().filter(({ peerId }) => peerId !== this.#overlay.peerId);

  /** The peer ids of all, in the same order; the same array until they change. */
  readonly ids = (): readonly string[] => {
    const ids = this.validators().map(({ peerId }) => peerId);
    if (!deepEqual(ids, this.#ids)) this.#ids = ids;
    return this.#ids;
  };

  /** Whether a peer is another validator. */
  readonly isValidator = (peer: string): boolean => this.others().some(({ peerId }) => peerId === peer);

  /** The other validators that are connected. */
  readonly peers = (): readonly string[] => {
    const known = new Set(this.others().map(({ peerId }) => peerId));
    return this.#overlay.peers().filter((peer) => known.has(peer));
  };

  /** Whether this validator is a seat of a joint network. */
  readonly isSeat = (): boolean => this.seats().some(({ peerId }) => peerId === this.#overlay.peerId);

  /** The seats of all owners; none in a network of one owner. */
  readonly seats = (): readonly Member[] => {
    const { charter } = this.#overlay;
    return charter?.joint === undefined ? [] : charter.members.filter(isSeat);
  };

  /** Those that propose and vote: all validators, or the seats of a joint network. */
  readonly voters = (): readonly Member[] =>
    this.#overlay.charter?.joint === undefined ? this.validators() : this.seats();

  /** The seats of other owners. */
  readonly foreign = (): readonly Member[] =>
    this.seats().filter((seat) => isForeign(this.#overlay.charter ?? {}, seat));

  /** The owner of a foreign seat; undefined for any other peer. */
  readonly ownerOf = (peer: string): string | undefined => this.foreign().find(({ peerId }) => peerId === peer)?.owner;

  /** The foreign seats that this validator should be connected to. */
  readonly partners = (): readonly Member[] => {
    const blocked = this.#overlay.charter?.joint?.blocked ?? [];
    return this.isSeat() ? this.foreign().filter(({ owner = '' }) => !blocked.includes(owner)) : [];
  };

  /** The foreign seats that are connected. */
  readonly foreignPeers = (): readonly string[] => {
    const partners = this.partners().map(({ peerId }) => peerId);
    return partners.length === 0 ? [] : this.#overlay.peers().filter((peer) => partners.includes(peer));
  };

  /** Connected validators of all owners: those that can have versions of the charter's models. */
  readonly allPeers = (): readonly string[] => [...this.peers(), ...this.foreignPeers()];

  /**
   * Whether a peer is no member of the own owner. Unlike `ownerOf`, this also holds for a seat that has just left the agreement, so it
   * decides what a peer may get.
   */
  readonly isOutsider = (peer: string): boolean => {
    const { charter } = this.#overlay;
    const member = charter?.members.find(({ peerId }) => peerId === peer);
    return member === undefined || isForeign(charter ?? {}, member);
  };

  /** Undefined unless this validator is a seat that is connected to another owner. */
  readonly seatView = (): SeatView | undefined => {
    const connected = this.foreignPeers();
    if (connected.length === 0) return undefined;
    return {
      owners: Map.groupBy(connected.toSorted(), (peer) => this.ownerOf(peer) ?? ''),
      ownSeats: this.others().flatMap((member) => (isSeat(member) ? [member.peerId] : [])),
      validators: this.validators().length,
    };
  };
}
