import { mergeInto } from '../model/weight-layout.ts';
import { mergeShare } from './merge.ts';
import { difference } from './outer.ts';
import type { Candidate, LocalModel, Payload, Relation, Strategy, Way } from './strategy.ts';

/**
 * Federated averaging (McMahan et al. 2017) for members and aggregators, also with several groups. A member trains once on each model
 * that it gets from its aggregator, and sends back the change. An aggregator is also a member. It ends a round when its routing lets
 * it send: the mean of the changes gives the next model. Aggregators of different groups merge their models by age at the end of
 * a round, so that all members of a group start from the same weights.
 *
 * A round is identified by the age of the model that it starts from. An aggregator that was away and has an older model gets the newer
 * one from a member, instead of a change.
 */
export class FederatedStrategy implements Strategy {
  readonly models = 1;
  /** The model that this round starts from. */
  readonly #start: Float32Array;
  /** Age of `#start`; `own.age` is the age of the weights trained from it. */
  #base = 0;
  #isTrainedHere = false;
  #isSentUp = false;
  #isLeaderBehind = false;
  /** Sum over members of (their weights - start), and how many. */
  readonly #sum: Float32Array;
  #answers = 0;
  /** Whether members answered in the last round. Such an aggregator does not adopt the model of another. */
  #isFollowed = false;
  /** Highest age among the answers. */
  #age = 0;
  /** Models of other groups. */
  #fromGroups: { readonly flat: Float32Array; readonly age: number; readonly strength: number }[] = [];

  constructor(size: number) {
    this.#start = new Float32Array(size);
    this.#sum = new Float32Array(size);
  }

  reset(own: LocalModel): void {
    this.#start.set(own.flat);
    this.#begin(own.age);
  }

  outgoing(own: LocalModel, way: Way): Payload | undefined {
    if (way === 'peer') return { way, age: this.#base, weights: this.#start };
    if (way === 'down') {
      this.#close(own);
      return { way, age: this.#base, weights: this.#start };
    }
    if (this.#isLeaderBehind) {
      this.#isLeaderBehind = false;
      return { way, age: this.#base, weights: this.#start };
    }
    if (!this.#isTrainedHere || this.#isSentUp) return undefined;
    this.#isSentUp = true;
    return { way, age: own.age, base: this.#base, change: difference(own.flat, this.#start) };
  }

  counterpart(own: LocalModel, from: Relation): Float32Array {
    return from === 'peer' ? this.#start : own.flat;
  }

  interpret(_own: LocalModel, payload: Payload, from: Relation): Candidate | string {
    const { way, age, base, weights, change, part } = payload;
    if (part !== undefined) return 'it belongs to another strategy';
    if (way === 'up' && from === 'member' && change !== undefined) {
      if (base !== this.#base) return `it belongs to the round of age ${base}, the present one has age ${this.#base}`;
      return { payload, flat: this.#start.map((w, i) => w + (change[i] as number)), share: 0.5 };
    }
    if (weights === undefined) return 'it belongs to another strategy';
    if (way === 'peer' && from === 'peer') {
      return { payload, flat: weights, share: mergeShare({ kind: 'ageWeighted' }, this.#base, age) };
    }
    // From this validator's aggregator; or, to an aggregator that was away, from the one that replaced it.
    const isHandover = way !== 'peer' && from === 'member' && age > this.#base && !this.#isFollowed;
    if ((way === 'down' && from === 'leader') || isHandover) {
      if (age < this.#base) {
        this.#isLeaderBehind = true;
        return `it has age ${age}, the local model is newer with age ${this.#base}`;
      }
      return { payload, flat: weights, share: 1, isWhole: true };
    }
    return 'its sender is not the aggregator of this validator';
  }

  merge(own: LocalModel, { payload, flat, share }: Candidate, strength: number): void {
    if (payload.way === 'peer') {
      this.#fromGroups.push({ flat, age: payload.age, strength: share * strength });
    } else if (payload.change !== undefined) {
      this.#answer(payload.change, payload.age, strength);
      this.#isFollowed = true;
    } else {
      own.flat.set(flat);
      own.age = payload.age;
      this.reset(own);
    }
  }

  prepare(own: LocalModel): boolean {
    if (this.#isTrainedHere) return false;
    own.flat.set(this.#start);
    own.age = this.#base;
    return true;
  }

  trained(): void {
    this.#isTrainedHere = true;
  }

  #answer(change: Float32Array, age: number, strength: number): void {
    for (let i = 0; i < change.length; i++) this.#sum[i] = (this.#sum[i] as number) + strength * (change[i] as number);
    this.#answers++;
    this.#age = Math.max(this.#age, age);
  }

  #close(own: LocalModel): void {
    this.#isFollowed = this.#answers > 0;
    if (this.#isTrainedHere) this.#answer(difference(own.flat, this.#start), own.age, 1);
    if (this.#answers > 0) {
      for (let i = 0; i < this.#sum.length; i++) {
        this.#start[i] = (this.#start[i] as number) + (this.#sum[i] as number) / this.#answers;
      }
    }
    let age = Math.max(this.#base, this.#age);
    for (const other of this.#fromGroups) {
      mergeInto(this.#start, other.flat, other.strength);
      age = Math.max(age, other.age);
    }
    own.flat.set(this.#start);
    own.age = age;
    this.#begin(age);
  }

  #begin(age: number): void {
    this.#base = age;
    this.#isTrainedHere = false;
    this.#isSentUp = false;
    this.#isLeaderBehind = false;
    this.#sum.fill(0);
    this.#answers = 0;
    this.#age = 0;
    this.#fromGroups = [];
  }
}
