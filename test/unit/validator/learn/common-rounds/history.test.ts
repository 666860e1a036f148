import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RoundHistories } from '../../../../../src/validator/learn/loops/common-rounds/history/round-histories.ts';
import {
  MAX_POINTS,
  MAX_STRETCHES,
  NO_HISTORY,
  type RoundHistory,
  roundHistorySchema,
  stretchesFor,
  withOwnLoss,
  withState,
} from '../../../../../src/validator/learn/loops/common-rounds/history/round-history.ts';
import { firstState, type State } from '../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { VolatileDisk } from '../../../network/chunks/volatile-disk.ts';

const STEPS = 10;
const countOf = (rounds: readonly string[], name: string): number => rounds.filter((one) => one.includes(name)).length;

/** The state after these rounds. Each has the letters of the members that counted in it. */
const stateAfter = (rounds: readonly string[]): State => ({
  ...firstState({ digest: '0'.repeat(64), age: STEPS * rounds.length }, 0),
  members: [...'abc'].map((name) => ({ name, rounds: countOf(rounds, name), share: 0.3 })),
});

/** @param rounds a validator does not see the end of those with a dot */
const historyOf = (rounds: readonly string[], from = NO_HISTORY): RoundHistory =>
  rounds.reduce(
    (history, one, at) =>
      one.includes('.') ? history : withState(history, stateAfter(rounds.slice(0, at + 1)), STEPS),
    from,
  );

const shown = ({ stretches }: Pick<RoundHistory, 'stretches'>): string[] =>
  stretches.map(
    ({ from, to, isSeen, counted }) =>
      `${from}-${to}${isSeen ? '' : '?'} ${counted.map(({ name, rounds }) => name + rounds).join('')}`,
  );

describe('the history of rounds', () => {
  it('has the ranges in which the same members counted', () => {
    expect(shown(historyOf(['ab', 'ab', 'abc', 'abc', 'abc', 'ac']))).toEqual(['1-2 a2b2', '3-5 a3b3c3', '6-6 a1c1']);
  });

  it('has only the totals of rounds that the validator has missed', () => {
    expect(shown(historyOf(['abc', 'bc.', 'b.', 'bc', 'abc']))).toEqual(['1-1 a1b1c1', '2-4? b3c2', '5-5 a1b1c1']);
  });

  it('replaces rounds that are repeated with other members', () => {
    const history = withState(historyOf(['abc', 'abc', 'abc', 'abc']), stateAfter(['abc', 'abc', 'ab']), STEPS);
    expect(shown(history)).toEqual(['1-2 a2b2c2', '3-3 a1b1']);
  });

  it('begins anew with rounds of another length', () => {
    const history = withOwnLoss(historyOf(['abc', 'abc']), 20, 0.5);
    const state = { ...stateAfter(['ab']), result: { digest: '', age: 25, members: [] }, firstAge: 20 };
    expect(withState(history, state, 5)).toMatchObject({ own: [], stretches: [{ from: 1, to: 1 }] });
  });

  it('never says anything false, and stays bounded', () => {
    const round = fc.constantFrom('abc', 'ab', 'bc', 'ac.', 'abc.');
    const property = fc.property(fc.array(round, { maxLength: 400, size: 'max' }), (some) => {
      const rounds = [...some, 'ab'];
      const { stretches } = roundHistorySchema.parse(historyOf(rounds));
      expect(stretches.at(-1)?.to).toBe(rounds.length);
      const truth = stretches.map(({ from, to }) =>
        [...'abc'].flatMap((name) => {
          const counted = countOf(rounds.slice(from - 1, to), name);
          return counted === 0 ? [] : { name, rounds: counted };
        }),
      );
      expect(stretches.map(({ counted }) => counted)).toEqual(truth);
    });
    fc.assert(property, { seed: 7, numRuns: 12 });
    const restless = Array.from({ length: 2 * MAX_STRETCHES }, (_, at) => (at % 2 === 0 ? 'ab' : 'bc'));
    expect(historyOf(restless).stretches).toHaveLength(MAX_STRETCHES);
  });

  it('thins out losses evenly, and keeps the first and the last', () => {
    let history = historyOf(['ab']);
    for (let round = 1; round <= 2000; round++) history = withOwnLoss(history, STEPS * round, 1 / round);
    const rounds = history.own.map(([round]) => round);
    expect([rounds.length, rounds[0], rounds.at(-1)]).toEqual([MAX_POINTS, 1, 2000]);
    expect(Math.max(...rounds.slice(1).map((round, at) => round - rounds[at]!))).toBeLessThan(20);
  });

  it('is cut or completed to fit the totals of a version, unless they contradict it', () => {
    const { stretches } = historyOf(['ab', 'ab']);
    const fitted = (rounds: string[]) => stretchesFor(stretches, rounds.length, stateAfter(rounds).members);
    expect(shown({ stretches: fitted(['ab'])! })).toEqual(['1-1 a1b1']);
    expect(shown({ stretches: fitted(['ab', 'ab', 'ab'])! })).toEqual(['1-2 a2b2', '3-3? a1b1']);
    expect(fitted(['ab', 'ac'])).toBeUndefined();
  });

  it('goes on after a restart, and after a crash says which rounds were lost', async () => {
    const rounds = ['ab', 'ab', 'abc', 'abc', 'abc'];
    const options = {
      file: (uid: string) => `/${uid}.json`,
      disk: new VolatileDisk(),
      onUnreadable: () => expect.fail(),
    };
    const settle = (histories: RoundHistories, round: number) =>
      histories.change('m', (history) => withState(history, stateAfter(rounds.slice(0, round)), STEPS));
    const first = new RoundHistories(options);
    for (const round of [1, 2]) settle(first, round);
    await first.save();
    settle(first, 3);
    const second = new RoundHistories(options);
    for (const round of [4, 5]) settle(second, round);
    expect(shown(await second.of('m'))).toEqual(['1-2 a2b2', '3-4? a2b2c2', '5-5 a1b1c1']);
  });
});
