import type { Address } from '../chain/index.ts';
import { type Facts, whoSays } from './facts.ts';

/** The earlier turns always try the verdicts on workers. */
const FIRST_TURN_WITHOUT = 3;

/** Whether a key is not that of a validator. `Stakes` ignores a verdict on it, and `Workers` burns its deposit. */
export const isOutside = ({ chain, electorate }: Facts, key: Address): boolean =>
  !chain.keys.some((one) => one.key === key) && electorate.weightOf([key]) === 0;

/**
 * The deposits of workers that a quorum has convicted, ascending. A statement may leave them out, since the next one repeats them.
 *
 * Release 0.3.0 signs no such verdict, so one more fault could cost the statement. While it takes part, every other period goes without.
 * To wait for its upgrade would give a veto to any voter that poses as one.
 */
export function forgersOf(facts: Facts): readonly Address[] {
  const { electorate, sheets } = facts;
  if (electorate.period % 2 === 1 && whoSays(facts, ({ rules }) => rules === undefined).length > 0) return [];
  const votes = [...sheets].flatMap(([author, { forgers = [] }]) => forgers.map((key) => ({ key, author })));
  return [...Map.groupBy(votes, ({ key }) => key)]
    .filter(([key, all]) => electorate.isQuorum(all.map(({ author }) => author)) && isOutside(facts, key))
    .map(([key]) => key)
    .sort();
}

/** Whether the proposal of a turn has verdicts on workers. Voters that disagree on them must not delay the pay. */
export const triesForgers = (turn: number): boolean => turn < FIRST_TURN_WITHOUT || turn % 2 === 0;
