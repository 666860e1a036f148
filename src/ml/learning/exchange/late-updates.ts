import { difference } from './outer.ts';
import type { Candidate, LocalModel, Payload, Relation, Strategy, Way } from './strategy.ts';

/** Weights that are younger by more updates than this count no more than in gossip. */
const YOUNGER_UPDATES = 4;

/**
 * Adds to gossip what rounds need: a validator that is late takes the weights of those who have gone on, and keeps its own update.
 * For example, it has trained w into w + d while the others have reached v. It then has v + d, which it sends in their next round.
 */
export class KeepingLateUpdates implements Strategy {
  readonly models = 1;
  readonly #gossip: Strategy;
  /** How the last update has moved the weights, until they are sent. */
  readonly #update: Float32Array;
  #isUnsent = false;
  /** Of the last update. */
  #steps = 0;

  constructor(gossip: Strategy, size: number) {
    this.#gossip = gossip;
    this.#update = new Float32Array(size);
  }

  reset(own: LocalModel): void {
    this.#isUnsent = false;
    this.#gossip.reset(own);
  }

  outgoing(own: LocalModel, way: Way): Payload | undefined {
    this.#isUnsent = false;
    return this.#gossip.outgoing(own, way);
  }

  counterpart({ flat }: LocalModel, from: Relation): Float32Array {
    return this.#isUnsent && from !== 'peer' ? difference(flat, this.#update) : flat;
  }

  interpret(own: LocalModel, payload: Payload, from: Relation): Candidate | string {
    const candidate = this.#gossip.interpret(own, payload, from);
    if (typeof candidate === 'string') return candidate;
    // The number of a round begins again after a restart or a pause, so it does not say who has trained more.
    if (payload.age < own.age - YOUNGER_UPDATES * this.#steps) return { ...candidate, maxShare: candidate.share };
    if (from === 'peer') return candidate;
    const update = this.#update;
    const flat = this.#isUnsent ? candidate.flat.map((weight, i) => weight + (update[i] as number)) : candidate.flat;
    return { ...candidate, flat, isWhole: from === 'leader', isFollowed: false, continuesAverage: true };
  }

  merge(own: LocalModel, candidate: Candidate, strength: number): void {
    this.#gossip.merge(own, candidate, strength);
  }

  prepare(own: LocalModel): boolean {
    this.#update.set(own.flat);
    this.#isUnsent = false;
    return this.#gossip.prepare(own);
  }

  trained(own: LocalModel, steps: number): void {
    const [update, { flat }] = [this.#update, own];
    for (let i = 0; i < update.length; i++) update[i] = (flat[i] as number) - (update[i] as number);
    this.#isUnsent = true;
    this.#steps = steps;
    this.#gossip.trained(own, steps);
  }
}
