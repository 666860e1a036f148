/** Consecutive rows whose embeddings are computed, kept and sent together. Its bytes are float32, little-endian, row by row. */
export interface EmbeddingPart {
  /** SHA-256 of the base, of how it is run, and of the content of the rows, in hex. */
  readonly key: string;
  readonly bytes: number;
}

/** The parts that a model needs. No key is in both lists. */
export interface EmbeddingPlan {
  readonly shared: readonly EmbeddingPart[];
  /** Of the validator's own rows, and exact ones. Nothing about them may leave it. */
  readonly own: readonly EmbeddingPart[];
}

/** What to do about a missing part of the shared data. */
export interface EmbeddingWork {
  /** Its index in `EmbeddingPlan.shared`. */
  readonly index: number;
  /** Number of parts that are missing, with this one. */
  readonly missing: number;
  /** What another validator has sent for it. It has the right length, and must be checked. Absent: the part must be computed. */
  readonly received?: Uint8Array | undefined;
}

/**
 * Keeps the embeddings of one learner, and gets those of shared data from other validators. It runs on the main thread, and is called
 * by the worker while that starts, one call at a time. If a call rejects, the learner stops with that error.
 */
export interface EmbeddingKeeper {
  /** The first call. */
  begin(plan: EmbeddingPlan): Promise<void>;
  /**
   * The next shared part to `write`; undefined if there is none.
   * @param mayWait false: undefined also if all missing parts are expected from others
   */
  next(mayWait: boolean): Promise<EmbeddingWork | undefined>;
  /** What `next` has received last is wrong. */
  refuse(): Promise<void>;
  /** Undefined if the part is not kept, or was damaged. */
  read(key: string): Promise<Uint8Array | undefined>;
  write(key: string, bytes: Uint8Array): Promise<void>;
}

export const KEEPER_METHODS = ['begin', 'next', 'refuse', 'read', 'write'] as const satisfies (keyof EmbeddingKeeper)[];
