import type { ChainCharter } from '../../network/membership/index.ts';

/** Periods and the turns of proposers, by the wall clock. Times are unix milliseconds. */

type Calendar = Pick<ChainCharter, 'genesis' | 'periodSeconds'>;

/** Work that no statement has covered after so many periods is not paid. */
export const KEPT_PERIODS = 64;
/** No restart takes this long. */
const ABANDON_SECONDS = 600;
/** The time that a vote may need on a busy machine, */
const VOTE_SECONDS = 100;
/** but its statement must not expire. */
const MAX_VOTE_PERIODS = 5;
/** Each turn is longer than the one before, so that slow validators agree too. */
const TURN_GROWTH = 1.25;

export const periodAt = ({ genesis, periodSeconds }: Calendar, now: number): number =>
  Math.floor((now / 1000 - genesis) / periodSeconds);

export const endOf = ({ genesis, periodSeconds }: Calendar, period: number): number =>
  (genesis + (period + 1) * periodSeconds) * 1000;

/** A bond is lost after so many whole periods without work. */
export const abandonPeriods = ({ periodSeconds }: Calendar): number =>
  Math.min(KEPT_PERIODS, Math.max(2, Math.ceil(ABANDON_SECONDS / periodSeconds)));

/** The length of a turn. */
export const turnMs = ({ periodSeconds }: Calendar, turn = 0): number =>
  Math.min(10_000, Math.max(2000, periodSeconds * 100)) * TURN_GROWTH ** turn;

/**
 * Whose turn it is to propose the statement of a period that has ended. Before turn 0, late sheets are waited for; that is turn -1.
 */
export function turnAt(calendar: Calendar, period: number, now: number): number {
  let turn = -1;
  for (let end = endOf(calendar, period) + turnMs(calendar); end <= now; end += turnMs(calendar, turn)) turn += 1;
  return turn;
}

/**
 * Whether the vote on a period may go on after a later one has ended. Slow validators need more time than a short period has. They all give
 * up at the same periods, so they meet again.
 */
export function mayGoOn({ periodSeconds }: Calendar, period: number, ended: number): boolean {
  const span = Math.min(MAX_VOTE_PERIODS, Math.ceil(VOTE_SECONDS / periodSeconds));
  return Math.floor(period / span) === Math.floor(ended / span);
}

/** The periods from `first` to `last`. */
export const periodsFrom = (first: number, last: number): readonly number[] =>
  Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);
