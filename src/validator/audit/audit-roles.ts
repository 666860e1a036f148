import type { PartitionSlot } from '../../ml/data/index.ts';
import { isSeat, type Member } from '../../network/membership/index.ts';
import { expectedRaters, isRater } from '../../network/overlay/index.ts';
import type { Roster } from '../roster.ts';

/** How long a validator may claim updates on a partition that it no longer has. */
const FORMER_PARTITION_MS = 60_000;
/** The size of another owner's fleet is not known. This limit only keeps its seats from training on a few rows. */
const MAX_FOREIGN_PARTITIONS = 256;

export interface AuditRolesOptions {
  /** This validator's peer id. */
  readonly self: string;
  readonly roster: Pick<Roster, 'validators' | 'ids'>;
  /** Those of other owners that this validator meets. */
  readonly seats: () => readonly Member[];
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
}

/** Who audits whom, and on which rows each validator may train. Validators audit those that they rate, and seats also those of other owners. */
export class AuditRoles {
  readonly #options: AuditRolesOptions;
  /** The orders of validators, oldest first, and when each was first seen. */
  #orders: { readonly ids: readonly string[]; readonly since: number }[] = [];
  #paired: readonly string[] = [];

  constructor(options: AuditRolesOptions) {
    this.#options = options;
  }

  /** Notes the present validators. Call it with each charter. */
  follow(): void {
    const { self, roster, monotonic } = this.#options;
    const ids = roster.ids();
    if (ids === this.#orders.at(-1)?.ids) return;
    this.#orders = [...this.#recentOrders(), { ids, since: monotonic() }];
    this.#paired = ids.includes(self) ? ids.filter((peer) => isRater(self, peer, ids.length)) : [];
  }

  /** The members that this validator audits. The same ones audit it. */
  partners(): readonly Member[] {
    const { roster } = this.#options;
    this.follow();
    return [...roster.validators().filter(({ peerId }) => this.#paired.includes(peerId)), ...this.#options.seats()];
  }

  partner(peer: string): Member | undefined {
    return this.partners().find(({ peerId }) => peerId === peer);
  }

  /** About how many validators audit a member, as far as this validator knows them. At least 1. */
  auditorsOf(peer: string): number {
    const { roster } = this.#options;
    const validators = roster.validators();
    const own = validators.find(({ peerId }) => peerId === peer);
    const seats = own === undefined || isSeat(own) ? this.#options.seats().length : 0;
    return Math.max(1, seats + (own === undefined ? 0 : expectedRaters(validators.length)));
  }

  /** Whether a member has this partition, or has just had it. */
  mayTrainOn(peer: string, { index, of }: PartitionSlot): boolean {
    const { seats, monotonic } = this.#options;
    if (seats().some(({ peerId }) => peerId === peer)) return of <= MAX_FOREIGN_PARTITIONS;
    this.follow();
    const orders = this.#recentOrders();
    if (orders.some(({ ids }) => ids.length === of && ids[index] === peer)) return true;
    // A validator that has just started does not know the charter before its first one.
    const [oldest] = orders;
    return oldest !== undefined && monotonic() - oldest.since < FORMER_PARTITION_MS && of <= 2 * oldest.ids.length;
  }

  #recentOrders() {
    const now = this.#options.monotonic();
    return this.#orders.filter((_, at) => now - (this.#orders[at + 1]?.since ?? now) < FORMER_PARTITION_MS);
  }
}
