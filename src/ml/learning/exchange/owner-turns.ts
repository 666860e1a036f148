import { type Random, shuffle } from '../../../lib/base/index.ts';
import type { Dispatch } from './routing.ts';

/** The peers of a seat in a joint network, by peer id. */
export interface SeatView {
  /** The connected seats of each other owner, by its name. Owners without one are left out. */
  readonly owners: ReadonlyMap<string, readonly string[]>;
  /** The other seats of the own owner. */
  readonly ownSeats: readonly string[];
  /** Number of the own owner's validators, seats included. */
  readonly validators: number;
}

/** No owner has an empty name. */
const OWN = '';

/**
 * Gives each owner the same part in the merges of a seat, however many validators and seats it has, and however often they send.
 *
 * Rounds are grouped into cycles. In each cycle a seat sends to every other owner once, and merges at most one model of each owner, its
 * own included. So the checks of losses and distances, which remember the last models, count each owner once as well.
 *
 * A large fleet would still weigh more, because its validators pull their seats back to where they are. Their models therefore count
 * less, so that all validators without a seat together weigh less than their seats.
 */
export class OwnerTurns {
  readonly #view: () => SeatView | undefined;
  readonly #fanout: number;
  readonly #random: Random;
  /** Owners that have not been sent to in this cycle. */
  #unsent: string[] = [];
  /** Owners whose model has been merged in this cycle. */
  readonly #merged = new Set<string>();
  /** Counts the messages to each owner, so that its seats take turns. */
  readonly #sent = new Map<string, number>();
  #round = 0;

  /**
   * @param view undefined while this validator is no seat, or no other owner is connected. It then exchanges like any other
   * @param fanout number of owners that get each message
   */
  constructor(view: () => SeatView | undefined, fanout: number, random: Random) {
    this.#view = view;
    this.#fanout = fanout;
    this.#random = random;
  }

  /** To be called at the start of each round. */
  begin(): void {
    this.#round += 1;
    if (this.#round < this.#cycle(this.#view())) return;
    this.#round = 0;
    this.#merged.clear();
  }

  /** Under which name the model of a peer waits. A later one with the same name replaces it. @param owner undefined for an own validator */
  queueOf(peer: string, owner: string | undefined): string {
    return owner ?? (this.#view() === undefined ? peer : OWN);
  }

  /** Whether the model that waits under this name may be merged now. If so, it uses up the turn. */
  take(queue: string): boolean {
    if (this.#merged.has(queue)) return false;
    if (this.#view() !== undefined) this.#merged.add(queue);
    return true;
  }

  /** 0..1: how much the model of an own validator counts. */
  weightOfOwn(peer: string): number {
    const view = this.#view();
    if (view === undefined || view.ownSeats.includes(peer)) return 1;
    return Math.min(1, (this.#cycle(view) * (view.ownSeats.length + 1)) / view.validators);
  }

  /** Adds seats of other owners to the receivers of a message. */
  widen(dispatches: readonly Dispatch[], isFree: (peer: string) => boolean): readonly Dispatch[] {
    const view = this.#view();
    if (view === undefined) return dispatches;
    const owners = new Set(Array.from({ length: Math.min(this.#fanout, view.owners.size) }, () => this.#next(view)));
    const seats = [...owners].flatMap((owner) => this.#seatsOf(owner, view, isFree));
    const to = [...dispatches.flatMap((dispatch) => dispatch.to), ...seats];
    return to.length === 0 ? [] : [{ way: 'peer', to }];
  }

  /** The order is random. With a fixed one, an owner could always get the same part of a partitioned model. */
  #next({ owners }: SeatView): string {
    this.#unsent = this.#unsent.filter((owner) => owners.has(owner));
    if (this.#unsent.length === 0) {
      const names = [...owners.keys()];
      this.#unsent = [...shuffle(Int32Array.from(names.keys()), this.#random)].flatMap((index) => names[index] ?? []);
    }
    return this.#unsent.pop() ?? OWN;
  }

  /** Enough seats of an owner that each of them gets a model from one of ours. */
  #seatsOf(owner: string, { owners, ownSeats }: SeatView, isFree: (peer: string) => boolean): readonly string[] {
    const seats = owners.get(owner) ?? [];
    const sent = this.#sent.get(owner) ?? Math.floor(this.#random() * seats.length);
    const count = Math.ceil(seats.length / (ownSeats.length + 1));
    this.#sent.set(owner, sent + count);
    const first = sent % seats.length;
    return [...seats.slice(first), ...seats.slice(0, first)].filter(isFree).slice(0, count);
  }

  /** The number of rounds in a cycle. */
  #cycle(view: SeatView | undefined): number {
    return Math.ceil((view?.owners.size ?? 1) / this.#fanout);
  }
}
