import type * as base from '../lib/base/index.ts';

/** The cluster needs no monotonic clock. */
export type Clock = Pick<base.Clock, 'now' | 'after'>;

export type Log = Pick<base.Log, 'debug' | 'info' | 'warn' | 'error'>;

/** Passed to all components of the cluster, so that tests can control them. */
export interface Dependencies {
  readonly clock: Clock;
  readonly random: base.Random;
  readonly log: Log;
}
