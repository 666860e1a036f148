import type { NamedTensor } from '../../../../lib/codec/index.ts';

/** The keys and values of one sequence. It must be freed, and works only with the stepper that made it. */
export interface SequenceCache {
  /** The number of tokens. */
  readonly length: number;
  /** Memory that it shares with other caches is divided among them. */
  readonly bytes: number;
  /** Keeps at most this many tokens. */
  truncate(tokens: number): void;
  /** Another cache with at most this many of its first tokens. Changes to one do not affect the other. */
  fork(tokens: number): SequenceCache;
  /** Returns its memory at once. */
  free(): void;
}

/** The next tokens of a sequence. */
export interface StepPiece {
  readonly cache: SequenceCache;
  /** At least one. With `hidden`, only their number matters. */
  readonly tokens: ArrayLike<number>;
  /** [tokens, hiddenSize], for layers that do not start the model. */
  readonly hidden?: Float32Array | undefined;
  /** Required with `lora`. Pieces are computed together if this is the same array. */
  readonly adapter?: readonly NamedTensor[] | undefined;
  /** How many of the last tokens need logits. */
  readonly logits: number;
}

/** Loaded layers of a decoder, which continue many sequences at once. */
export interface Stepper {
  newCache(): SequenceCache;
  /** The size of a cache with this many tokens. */
  cacheBytes(tokens: number): number;
  /**
   * Adds each piece to its cache, and blocks the thread meanwhile. No cache may occur twice. If it throws, free the caches.
   * @returns for each piece [logits, vocabulary], or [tokens, hiddenSize] from layers that do not end the model
   */
  step(pieces: readonly StepPiece[]): Float32Array[];
  dispose(): void;
}
