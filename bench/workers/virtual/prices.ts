/** What the work of a host and of its workers costs, for the task `code`. */

/** Milliseconds of CPU time. */
export interface Prices {
  /** A step of the optimizer, without its tokens. */
  readonly step: number;
  readonly trainedToken: number;
  readonly evaluatedToken: number;
  /** The host draws and encodes a task, with its part of the weights and the state that all tasks of a round share. */
  readonly issue: number;
  /** The host adds a result to the mean, with its part of the outer step. The check of the loss is charged by its tokens. */
  readonly merge: number;
  /** A task and its result on the network, with their digests and the signature. */
  readonly hostTransfer: number;
  readonly workerTransfer: number;
}

/** The output of `npm run bench -- workers prices` on an idle 2.4 GHz AMD EPYC. They are saved so that a seed always gives the same time. */
export const PRICES: Prices = {
  step: 2.33,
  trainedToken: 0.0251,
  evaluatedToken: 0.00975,
  issue: 0.5,
  merge: 0.77,
  hostTransfer: 4.86,
  workerTransfer: 3.83,
};
