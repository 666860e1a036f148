// The factor by which reputation lowers the weight of a vote. It is in percent, since signed data hold only integers.

/** The factor of a voter that is rated well, or not at all. */
export const FULL_FACTOR = 100;
/** The factor of the worst ratings. With one of a half, every quorum of the stake would also have half of the weighted stake. */
export const MIN_FACTOR = 25;

/** Factors by stake key. Keys that are absent have the full one. */
export type Factors = ReadonlyMap<string, number>;
