/** How long rounds and messages take, and what follows from that. Pure. */
import type { RoundFacts } from './round-schedule.ts';

/** Medians are taken of this many measurements, so that one evaluation or one slow peer changes nothing. */
const KEPT = { periods: 9, deliveries: 33 } as const;
/** Timers and the scheduler of a busy machine are no more exact than this. */
const MIN_GRACE_MS = 5;
/** All voters can be busy with one evaluation, which takes as long as several rounds. */
const PATIENCE = { periods: 10, minMs: 2_000 } as const;
/** Rounds pay while a message and its answer take less than this many of them. They begin again well below that. */
const MAX_DELIVERY = { toStay: 2, toReturn: 1 } as const;

export class RoundTimes {
  #periods: readonly number[] = [];
  #deliveries: readonly number[] = [];
  #areLinksFast = true;

  /** Training took this long, with the wait that the pace has added. */
  trained(milliseconds: number): void {
    this.#periods = [...this.#periods, milliseconds].slice(-KEPT.periods);
  }

  /** A peer has confirmed a message after this time. */
  delivered(milliseconds: number): void {
    this.#deliveries = [...this.#deliveries, milliseconds].slice(-KEPT.deliveries);
  }

  /** A message has failed after this time. A quick failure says nothing about the speed of the link. */
  failed(milliseconds: number): void {
    if (milliseconds >= PATIENCE.minMs) this.delivered(milliseconds);
  }

  /** A member that misses a round costs the fleet its share of that round. Waiting for it any longer would cost more. */
  waits(members: number): Pick<RoundFacts, 'graceMs' | 'patienceMs'> {
    const [period, delivery] = [median(this.#periods), median(this.#deliveries)];
    return {
      graceMs: Math.max(MIN_GRACE_MS, period / members) + delivery,
      patienceMs: Math.max(PATIENCE.minMs, PATIENCE.periods * period) + delivery,
    };
  }

  /**
   * Whether waiting for messages costs less than the stale weights of gossip do.
   * @param growth how many times the messages of gossip a round sends
   */
  areLinksFast(growth: number): boolean {
    if (this.#deliveries.length < KEPT.deliveries) return this.#areLinksFast;
    const periods = median(this.#deliveries) / median(this.#periods);
    const areFast = this.#areLinksFast ? periods <= MAX_DELIVERY.toStay : growth * periods <= MAX_DELIVERY.toReturn;
    // The other way of exchanging has other times.
    if (areFast !== this.#areLinksFast) this.#deliveries = [];
    this.#areLinksFast = areFast;
    return areFast;
  }
}

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
