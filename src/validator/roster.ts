import { deepEqual } from '../base/index.ts';
import type { PartitionSlot } from '../data/index.ts';
import { type Charter, isCurrent, type Member } from '../membership/index.ts';
import type { Overlay } from '../overlay/index.ts';

/** Compares numbers within names as numbers. */
const byName = new Intl.Collator('en', { numeric: true });
/** Sorted validators of each charter, including expired members. Cached, since a charter is immutable and read often. */
const ordered = new WeakMap<Charter, readonly Member[]>();

/** The validators of an active charter, in natural sort order of their names. */
export function validatorsOf(charter: Charter | undefined, nowSeconds: number): readonly Member[] {
  if (charter === undefined) return [];
  let all = ordered.get(charter);
  if (all === undefined) {
    all = charter.members.filter(({ role }) => role === 'validator').toSorted((a, b) => byName.compare(a.name, b.name));
    ordered.set(charter, all);
  }
  return all.filter((member) => isCurrent(member, nowSeconds));
}

/** The part of a shared data set that a validator trains on, by its position among the validators. All of it for a non-member. */
export function slotOf(validators: readonly Member[], peerId: string): PartitionSlot {
  const index = validators.findIndex((member) => member.peerId === peerId);
  return index === -1 ? { index: 0, of: 1 } : { index, of: validators.length };
}

/** The validators of the active charter. */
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
}
