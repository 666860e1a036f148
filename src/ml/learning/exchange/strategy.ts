/** The weights in training, as flat values that are changed in place, and their age: the number of updates. */
export interface LocalModel {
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
export interface Payload {
  readonly way: Way;
  /** Age of the weights, or of the part. */
  readonly age: number;
  readonly part?: Part | undefined;
  /** Weights of the part, or all weights. */
  readonly weights?: Float32Array | undefined;
  /** In a received message whose weights have 8 bits: the step to which each tensor was rounded. */
  readonly scales?: readonly number[] | undefined;
  /** How training has changed all weights. */
  readonly change?: Float32Array | undefined;
  /** Age of the weights that `change` started from. */
  readonly base?: number | undefined;
}

/** A received payload, as the strategy interprets it. */
export interface Candidate {
  readonly payload: Payload;
  /** The sender's model, as far as it is known. The guard judges it. */
  readonly flat: Float32Array;
  /** Its share of the merged model, 0..1. */
  readonly share: number;
  /** Whether it replaces the local model instead of being merged. */
  readonly isWhole?: boolean;
  /** Whether the momentum of training follows the merge. */
  readonly isFollowed?: boolean;
}

/**
 * Decides what is sent, and how a received model changes the local one. Routing decides whom to send to, compression makes the
 * bytes, and the guard refuses harmful models. Implementations keep state between calls: ages of parts, momentum, the answers of a
 * round.
 */
export interface Strategy {
  /** Models of full length in one payload: 1, or 2 where weights and their change travel together. */
  readonly models: 1 | 2;
  /** The local weights were replaced, by a checkpoint or a certified version. */
  reset(own: LocalModel): void;
  /** What to send now; undefined for nothing. Its arrays are valid until the next call. */
  outgoing(own: LocalModel, way: Way): Payload | undefined;
  /** The own weights that correspond to those which this sender sends. Default: `own.flat`. */
  counterpart?(own: LocalModel, from: Relation): Float32Array;
  /** Interprets a payload without changing anything; a string says why it cannot be used. */
  interpret(own: LocalModel, payload: Payload, from: Relation): Candidate | string;
  /** Merges it. @param strength 0..1: how far to move towards it; below 1 if it is clipped or its sender has a low reputation */
  merge(own: LocalModel, candidate: Candidate, strength: number): void;
  /** Called before training; false if there is nothing to train now. */
  prepare(own: LocalModel): boolean;
  /** Called after training: `own.age` has grown by `steps`. */
  trained(own: LocalModel, steps: number): void;
}

/** Start and end of a part, in weights of `size` numbers. */
export function rangeOf({ index, of }: Part, size: number): readonly [from: number, to: number] {
  return [Math.floor((index * size) / of), Math.floor(((index + 1) * size) / of)];
}
