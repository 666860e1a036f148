/** The weights in training, as flat values that are changed in place, and their age: the number of updates. */
export interface Own {
  readonly flat: Float32Array;
  age: number;
}

/** The direction of a message: to an equal peer, up to an aggregator, or down from one. */
export type Way = 'peer' | 'up' | 'down';

/** The role of a sender: an equal peer, the receiver's aggregator, a member that the receiver aggregates, or none of these. */
export type Relation = 'peer' | 'leader' | 'member' | 'stranger';

/** Part `index` of `of` equal parts of the flat weights. */
export interface Part {
  readonly index: number;
  readonly of: number;
}

/** The content of a message, before compression. */
export interface Parcel {
  readonly way: Way;
  /** Age of the weights, or of the part. */
  readonly age: number;
  readonly part?: Part | undefined;
  /** Weights of the part, or all weights. */
  readonly weights?: Float32Array | undefined;
  /** How training has changed all weights. */
  readonly change?: Float32Array | undefined;
  /** Age of the weights that `change` started from. */
  readonly base?: number | undefined;
}

/** A received parcel, as the strategy interprets it. */
export interface Opened {
  readonly parcel: Parcel;
  /** The sender's model, as far as it is known. The guard judges it. */
  readonly flat: Float32Array;
  /** Its share of the merged model, 0..1. */
  readonly share: number;
  /** Whether it replaces the own model instead of being merged. */
  readonly isWhole?: boolean;
  /** Whether the momentum of training follows the merge. */
  readonly isFollowed?: boolean;
}

/**
 * Decides what is sent, and how a received model changes the own one. Routing decides whom to send to, compression makes the
 * bytes, and the guard refuses harmful models. Implementations keep state between calls: ages of parts, momentum, the answers of a
 * round.
 */
export interface Strategy {
  /** Models of full length in one parcel: 1, or 2 where weights and their change travel together. */
  readonly models: 1 | 2;
  /** The own weights were replaced, by a checkpoint or a certified version. */
  reset(own: Own): void;
  /** What to send now; undefined for nothing. Its arrays are valid until the next call. */
  outgoing(own: Own, way: Way): Parcel | undefined;
  /** Interprets a parcel without changing anything; a string says why it cannot be used. */
  open(own: Own, parcel: Parcel, from: Relation): Opened | string;
  /** Merges it. @param force 0..1: how far to move towards it; below 1 if it is clipped or its sender has a low reputation */
  merge(own: Own, opened: Opened, force: number): void;
  /** Called before training; false if there is nothing to train now. */
  prepare(own: Own): boolean;
  /** Called after training: `own.age` has grown by `steps`. */
  trained(own: Own, steps: number): void;
}

/** Start and end of a part, in weights of `size` numbers. */
export function rangeOf({ index, of }: Part, size: number): readonly [from: number, to: number] {
  return [Math.floor((index * size) / of), Math.floor(((index + 1) * size) / of)];
}
