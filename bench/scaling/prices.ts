/** CPU times in milliseconds, on one 2.4 GHz core of an AMD EPYC. They are saved, so that a seed always gives the same result. */

export interface Prices {
  /** From `npm run bench -- scaling --only prices`. A step costs `step` besides its tokens. */
  readonly step: number;
  readonly trainedToken: number;
  readonly evaluatedToken: number;
  /** From the same command: making one message, and decoding and merging one. */
  readonly encode: number;
  readonly merge: number;
}

export const TASK_PRICES = {
  code: { step: 1.71, trainedToken: 0.0282, evaluatedToken: 0.00981, encode: 0.146, merge: 0.145 },
  'code-gpt2': { step: 23, trainedToken: 5.17, evaluatedToken: 2.33, encode: 0.88, merge: 0.95 },
} as const satisfies Readonly<Record<string, Prices>>;

/**
 * They are fitted to the CPU times of `--only wall` with one, two and four validators and seed 2. `npm run bench -- messages` finds less for a message,
 * since its code is compiled by then, and no long step empties the caches before it.
 */
export const NETWORK_PRICES = {
  /** For each side of a request with its answer, with the garbage collection and wake-ups beside it. */
  request: 1.8,
  megabyte: 2,
  /** A call to the training thread. */
  call: 0.5,
  /** For each side of a gossiped proposal, vote or certificate, with its duplicates. */
  gossip: 2,
  sign: 1.8,
  verify: 2.8,
  /** Signing or checking a note of common rounds with the identity key, and coding it. */
  note: 0.3,
  /** Syncing a file or a folder. */
  sync: 0.5,
  /** Storing a version, and the reports and deletions that follow from it. */
  version: 50,
  /** Reports, checkpoints and timers, in each second. */
  background: 35,
  /** V8 optimizes the code of a new process. This comes on top of each of the first seconds. */
  compiling: { perSecond: 150, seconds: 8 },
} as const;
