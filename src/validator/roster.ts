import { deepEqual, dropOldest } from '../lib/base/index.ts';
import type { PartitionSlot } from '../ml/data/index.ts';
import {
  type Charter,
  isCurrent,
  localMembers,
  MAX_CHARTER_MODELS,
  type Member,
  trainersOf,
} from '../network/membership/index.ts';
import type { Overlay } from '../network/overlay/index.ts';

/** Compares numbers within names as numbers. */
const byName = new Intl.Collator('en', { numeric: true });

interface Ordered {
  /** Including those that have expired. */
  readonly all: readonly Member[];
  /** Those whose membership ends. */
  readonly expiring: readonly Member[];
  /** The last result. The number of expired members says which they are. */
  current: readonly Member[];
}

/** Cached, since a charter is immutable and read often. */
const ordered = new WeakMap<Charter, Ordered>();
const NOBODY: readonly Member[] = [];

/**
 * The validators of an active charter, without the seats of other owners, in natural sort order of their names. It is the same array until
 * the charter changes or a member expires.
 */
export function validatorsOf(charter: Charter | undefined, nowSeconds: number): readonly Member[] {
  if (charter === undefined) return NOBODY;
  let known = ordered.get(charter);
  if (known === undefined) {
    const all = localMembers(charter)
      .filter(({ role }) => role === 'validator')
      .toSorted((a, b) => byName.compare(a.name, b.name));
    known = { all, expiring: all.filter(({ notAfter }) => notAfter !== 0), current: all };
    ordered.set(charter, known);
  }
  const expired = known.expiring.filter((member) => !isCurrent(member, nowSeconds)).length;
  if (known.current.length + expired !== known.all.length)
    known.current = known.all.filter((member) => isCurrent(member, nowSeconds));
  return known.current;
}

/** The part of a shared data set that a validator trains on, by its position among the validators. All of it for a non-member. */
export function slotOf(validators: readonly Member[], peerId: string): PartitionSlot {
  const index = validators.findIndex((member) => member.peerId === peerId);
  return index === -1 ? { index: 0, of: 1 } : { index, of: validators.length };
}

/** What follows from one list of validators. */
interface Listing {
  readonly validators: readonly Member[];
  readonly self?: Member | undefined;
  readonly ids: readonly string[];
  readonly others: readonly Member[];
  readonly otherIds: ReadonlySet<string>;
}

/** Chooses the members of a roster, given the current validators of a charter. */
type Choice = (validators: readonly Member[], charter: Charter) => readonly Member[];

/** What a roster is read from. */
export interface RosterSource {
  readonly overlay: Pick<Overlay, 'peerId' | 'peers'>;
  readonly charter: () => Charter | undefined;
}

/** The validators of the own owner in the active charter. Topology knows those of others. */
export class Roster {
  readonly #source: RosterSource;
  readonly #now: () => number;
  readonly #choose: Choice;
  #chosen = { from: NOBODY, members: NOBODY };
  #withServers: Roster | undefined;
  /** By uid of the model. */
  readonly #trainers = new Map<string, Roster>();
  #cached: Listing = { validators: NOBODY, ids: [], others: [], otherIds: new Set() };
  #local: { readonly charter: Charter | undefined; readonly ids: ReadonlySet<string> } | undefined;

  /** @param now unix milliseconds */
  constructor(source: RosterSource, now: () => number, choose: Choice = (all) => all) {
    this.#source = source;
    this.#now = now;
    this.#choose = choose;
  }

  /** The roster in which servers count as validators: all that take requests and pass on chunks. */
  get withServers(): Roster {
    this.#withServers ??= new Roster(this.#source, this.#now, (all, { members }) => [
      ...all,
      ...members.filter(({ role }) => role === 'server'),
    ]);
    return this.#withServers;
  }

  /** The roster of those that train a model. It follows later charters. */
  trainersOf(uid: string): Roster {
    const roster =
      this.#trainers.get(uid) ??
      new Roster(this.#source, this.#now, (all, { models }) => {
        const model = models.find((one) => one.uid === uid);
        return model === undefined ? all : trainersOf(all, model);
      });
    dropOldest(this.#trainers.set(uid, roster), MAX_CHARTER_MODELS);
    return roster;
  }

  /** Undefined while this process is not in the roster. */
  readonly self = (): Member | undefined => this.#listing().self;

  /** All, this one included while it is a member. */
  readonly validators = (): readonly Member[] => {
    const charter = this.#source.charter();
    const from = validatorsOf(charter, this.#now() / 1000);
    if (from !== this.#chosen.from) this.#chosen = { from, members: charter ? this.#choose(from, charter) : NOBODY };
    return this.#chosen.members;
  };

  readonly others = (): readonly Member[] => this.#listing().others;

  /** The peer ids of all, in the same order; the same array until they change. */
  readonly ids = (): readonly string[] => this.#listing().ids;

  /** Whether a peer is another validator. */
  readonly isValidator = (peer: string): boolean => this.#listing().otherIds.has(peer);

  /** The other validators that are connected. */
  readonly peers = (): readonly string[] => {
    const { otherIds } = this.#listing();
    return this.#source.overlay.peers().filter((peer) => otherIds.has(peer));
  };

  /** Whether a peer is no member of the own owner. This also holds for one that has just left the charter, so it decides what a peer may get. */
  readonly isOutsider = (peer: string): boolean => {
    const charter = this.#source.charter();
    if (this.#local === undefined || this.#local.charter !== charter)
      this.#local = { charter, ids: new Set(charter && localMembers(charter).map(({ peerId }) => peerId)) };
    return !this.#local.ids.has(peer);
  };

  #listing(): Listing {
    const [validators, before] = [this.validators(), this.#cached];
    if (validators === before.validators) return before;
    const ids = validators.map(({ peerId }) => peerId);
    const others = validators.filter(({ peerId }) => peerId !== this.#source.overlay.peerId);
    const otherIds = new Set(others.map(({ peerId }) => peerId));
    const self = validators[ids.indexOf(this.#source.overlay.peerId)];
    this.#cached = { validators, self, ids: deepEqual(ids, before.ids) ? before.ids : ids, others, otherIds };
    return this.#cached;
  }
}
