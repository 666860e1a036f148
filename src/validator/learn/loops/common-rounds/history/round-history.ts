/** Who has counted in which round of a run, and its validation losses, in bounded memory. A state has only totals. Pure. */
import { z } from 'zod';
import { MAX_LOSS, MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { deepEqual } from '../../../../../lib/base/index.ts';
import { amount, loss, type State } from '../rules/state.ts';

export const MAX_STRETCHES = 128;
export const MAX_POINTS = 256;

/** Rounds in a row. A member has counted in all of them, in none, or in some of which only the number is known. */
const stretchSchema = z
  .strictObject({
    from: amount.min(1),
    to: amount,
    /** False if only the totals before and after are known: this validator was away, has crashed, or has had to join stretches. */
    isSeen: z.boolean(),
    /** Sorted by name, and without those that have not counted. */
    counted: z.array(z.strictObject({ name: z.string().max(253), rounds: amount.min(1) })).max(MAX_ROUND_VOTERS),
  })
  .refine(({ from, to, counted }) => from <= to && counted.every(({ rounds }) => rounds <= to - from + 1));
export type Stretch = z.output<typeof stretchSchema>;
type Totals = readonly Stretch['counted'][number][];

/** Rounds and their losses, or the figures by which code ranks weights. */
const pointsSchema = z.array(z.tuple([amount, loss])).max(MAX_POINTS);
type Points = z.output<typeof pointsSchema>;

export const roundHistorySchema = z.strictObject({
  /** Round n ends at the age `firstAge + n * steps`. */
  firstAge: amount,
  steps: amount.min(1),
  /** From round 1 on, without gaps. */
  stretches: z
    .array(stretchSchema)
    .max(MAX_STRETCHES)
    .refine((all) => all.every(({ from }, at) => from === (all[at - 1]?.to ?? 0) + 1)),
  /** On the validation rows of all. A state has them only for results that have become the best, or are due as a version. */
  common: pointsSchema,
  own: pointsSchema,
});
export type RoundHistory = z.output<typeof roundHistorySchema>;

export const NO_HISTORY: RoundHistory = { firstAge: 0, steps: 1, stretches: [], common: [], own: [] };

const lengthOf = ({ from, to }: Stretch): number => to - from + 1;
const isUniform = (stretch: Stretch): boolean => stretch.counted.every(({ rounds }) => rounds === lengthOf(stretch));
const namesOf = ({ counted }: Stretch): readonly string[] => counted.map(({ name }) => name);
const roundAt = ({ firstAge, steps }: RoundHistory, age: number): number =>
  Math.max(0, Math.floor((age - firstAge) / steps));

/** Takes a decided state. Rounds that it repeats are replaced, and another run begins anew. */
export function withState(before: RoundHistory, state: State, steps: number): RoundHistory {
  const { firstAge, result, best, due, members } = state;
  const history = before.firstAge === firstAge && before.steps === steps ? before : { ...NO_HISTORY, firstAge, steps };
  const round = roundAt(history, result.age);
  const reached = (points: Points): Points => points.filter(([at]) => at <= round);
  // The loss of the best weights is measured again in later rounds. The first figure stays.
  const common = [best, due].reduce(
    (points, one) => (one === undefined ? points : withPoint(points, roundAt(history, one.age), one.loss)),
    reached(history.common),
  );
  const stretches =
    continued(upTo(history.stretches, round), round, members) ??
    continued(upTo(history.stretches, round - 1), round, members) ??
    continued([], round, members) ??
    [];
  return { ...history, stretches, common, own: reached(history.own) };
}

/** The stretches of exactly so many rounds, in which those that they lack were not seen. Undefined if the totals contradict them. */
export const stretchesFor = (known: readonly Stretch[], rounds: number, totals: Totals): Stretch[] | undefined =>
  continued(upTo(known, rounds), rounds, totals, false);

export const withOwnLoss = (history: RoundHistory, age: number, value: number): RoundHistory => ({
  ...history,
  own: withPoint(history.own, roundAt(history, age), value),
});

/** When they are full, the point goes that leaves the smallest gap. */
function withPoint(points: Points, round: number, value: number): Points {
  if (value >= MAX_LOSS || round <= (points.at(-1)?.[0] ?? -1)) return points;
  const all: Points = [...points, [round, value]];
  if (all.length <= MAX_POINTS) return all;
  const gaps = all.slice(2).map(([next], at) => next - (all[at]?.[0] ?? 0));
  return all.toSpliced(1 + gaps.indexOf(Math.min(...gaps)), 1);
}

/** A stretch that is not uniform cannot be cut, and goes as a whole. */
const upTo = (stretches: readonly Stretch[], round: number): Stretch[] =>
  stretches.flatMap((one) => {
    if (one.to <= round) return one;
    const counted = one.counted.map(({ name }) => ({ name, rounds: round - one.from + 1 }));
    return one.from <= round && isUniform(one) ? { ...one, to: round, counted } : [];
  });

function totalsOf(counts: Totals): Stretch['counted'] {
  const totals = new Map<string, number>();
  for (const { name, rounds } of counts) totals.set(name, (totals.get(name) ?? 0) + rounds);
  return [...totals]
    .flatMap(([name, rounds]) => (rounds === 0 ? [] : { name, rounds }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Adds what the totals say about the rounds since the last stretch. Undefined if they contradict the stretches. */
function continued(stretches: Stretch[], round: number, totals: Totals, isSettledHere = true): Stretch[] | undefined {
  const last = stretches.at(-1);
  const from = (last?.to ?? 0) + 1;
  const known = stretches.flatMap(({ counted }) => counted.map(({ name, rounds }) => ({ name, rounds: -rounds })));
  const next = { from, to: round, isSeen: isSettledHere && from === round, counted: totalsOf([...totals, ...known]) };
  if (next.counted.some(({ rounds }) => rounds < 0 || rounds > lengthOf(next))) return undefined;
  if (from > round) return stretches;
  if (last?.isSeen === next.isSeen && isUniform(last) && isUniform(next) && deepEqual(namesOf(last), namesOf(next)))
    return stretches.with(-1, joined([last, next], next.isSeen));
  return bounded([...stretches, next]);
}

const joined = (pair: readonly Stretch[], isSeen: boolean): Stretch => ({
  from: pair[0]?.from ?? 1,
  to: pair.at(-1)?.to ?? 1,
  isSeen,
  counted: totalsOf(pair.flatMap(({ counted }) => counted)),
});

/** Joins the two neighbours that are shortest together, which keeps the totals. */
function bounded(stretches: Stretch[]): Stretch[] {
  if (stretches.length <= MAX_STRETCHES) return stretches;
  const lengths = stretches.slice(1).map(({ to }, at) => to - (stretches[at]?.from ?? 0));
  const at = lengths.indexOf(Math.min(...lengths));
  return stretches.toSpliced(at, 2, joined(stretches.slice(at, at + 2), false));
}
