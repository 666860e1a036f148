/**
 * The result of a round under masks. It depends only on the last state, on what members have declared, and on sums. Pure.
 * Nothing is summed unless every owner of the turn adds to it, since an owner that adds zeros has dropped out.
 * No seat can change how much another counts, since two sums with other shares can be solved for the changes of two owners.
 */
import { MAX_HARMFUL_ROUNDS, MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { calibrated, type ScaleLast } from './calibration.ts';
import type { Figures, Losses } from './figures.ts';
import { closed, compared, resumed } from './next-state.ts';
import { afterRecall, isRecalling, recalled } from './recall.ts';
import {
  isClosing,
  isCompared,
  latestRowsAge,
  type RunRules,
  reachesHeight,
  type State,
  type Stepped,
  type Summed,
} from './state.ts';
import { type TestTotals, TOTAL_NAMES, type TotalName } from './test-totals.ts';

/** Stands for first weights that have never been settled. Even their digest could be guessed from rows. */
export const HIDDEN = '0'.repeat(64);

/** What a seat tells all others about its work. */
export interface Declared {
  /** Its owner. */
  readonly name: string;
  readonly trains?: true;
  readonly hasRows?: true;
  readonly measures?: true;
  readonly calibrates?: true;
  /** Present once the run has ended. */
  readonly tests?: readonly TotalName[];
  readonly rowsAge?: number;
}

export interface Summing<Seat extends Declared> {
  /** The other seats add zeros. */
  readonly counted: readonly Seat[];
  /** Otherwise each owner counts the same. */
  readonly byRows: boolean;
  readonly withLosses: boolean;
  /** It counts only with the losses. */
  readonly withScale: boolean;
  readonly withBounds: boolean;
}

/** The sums of one turn. `average` follows `figures`, and otherwise only one of them is taken. */
export interface SumsOfTurn<Seat extends Declared> {
  /** How many owners the last result harms. It comes before the sums. */
  harmed(): Promise<number>;
  /** `weight` is the sum of the rows, or the number of owners. The losses are means by that weight. */
  figures(summing: Summing<Seat>): Promise<{ readonly weight: number; readonly losses?: Losses }>;
  /** The average of the changes, or what the server optimizer makes of it. */
  average(): Promise<Stepped>;
  readonly scaleLast: ScaleLast;
  totals(names: readonly TotalName[]): Promise<TestTotals>;
  /** Tells why a sum is left out. */
  warn(sentence: string): void;
}

const withWeights = (state: State, from: string, to: string): State => {
  const { result, best } = state;
  const ofBest = best?.digest === from && { best: { ...best, digest: to } };
  return { ...state, result: { ...result, digest: to }, ...ofBest };
};

/** A start with own first weights, as the others get it. */
export const hidden = (start: State): State => withWeights(start, start.result.digest, HIDDEN);
export const withAverage = (start: State, digest: string): State => withWeights(start, HIDDEN, digest);

export async function nextMaskedState<Seat extends Declared>(
  last: State,
  seats: readonly Seat[],
  rules: RunRules,
  sums: SumsOfTurn<Seat>,
): Promise<State> {
  const state = { ...last, round: last.round + 1 };
  const { before, totals: _totals, ...summed } = last.summed ?? {};
  if (seats.some(({ tests }) => tests !== undefined)) {
    // The others have heard of new rows, and these will soon.
    if (seats.some(({ tests }) => tests === undefined)) return state;
    const names = TOTAL_NAMES.filter((name) => seats.every(({ tests }) => tests?.includes(name)));
    return { ...state, summed: { ...last.summed, totals: names.length === 0 ? {} : await sums.totals(names) } };
  }
  const owners = [...Map.groupBy(seats, ({ name }) => name)];
  if (before !== undefined && 2 * (await sums.harmed()) > owners.length) return undone(state, before, summed);

  const passed = { ...state, summed: before === undefined ? summed : { ...summed, harmfulInRow: 0 } };
  if (isRecalling(last)) return afterRecall(passed, await figuresOfAll(seats, sums), rules);
  const trainers = owners.flatMap(([name, own]) => (own.some(({ trains }) => trains) ? name : []));
  if (trainers.length === 0 || isClosing(last, rules)) {
    const figures = await figuresOfAll(seats, sums);
    // Undone rounds have an age, but their weights are still the first.
    const isUntrained = last.best === undefined && last.result.members.length === 0;
    if (isUntrained) return { ...passed, isOver: true };
    return calibrated(last, closed(passed, figures, rules), figures, sums.scaleLast);
  }
  const rowless = rowlessOf(seats.filter(({ trains }) => trains));
  if (rowless.length > 0)
    sums.warn(`The run ends, since these tell no number of rows while others do: ${rowless.join(', ')}.`);
  const endedBy = owners.flatMap(([name]) => (trainers.includes(name) && !rowless.includes(name) ? [] : name));
  if (endedBy.length > 0) return { ...passed, summed: { ...passed.summed, endedBy } };

  const rowsAge = latestRowsAge(
    state,
    rules,
    [state, ...seats].map((one) => one.rowsAge ?? 0),
  );
  const roundsOf = (name: string): number => last.members.find((one) => one.name === name)?.rounds ?? 0;
  const former = last.members.filter(({ name }) => !trainers.includes(name));
  const members = [...trainers.map((name) => ({ name, rounds: roundsOf(name) + 1 })), ...former].slice(
    0,
    MAX_ROUND_VOTERS,
  );
  const counted = { ...passed, rowsAge, members };
  return recalled(last, resumed(last, counted, rules) ?? (await averaged(last, counted, seats, rules, sums)), rules);
}

/** Counts a round against the owners without which it has trained. */
export function withLeftOut(state: State, last: State, owners: readonly string[]): State {
  if (owners.length === 0 || state.result.age <= last.result.age) return state;
  const counts = new Map(state.summed?.leftOut?.map(({ name, rounds }) => [name, rounds]));
  for (const name of owners) counts.set(name, (counts.get(name) ?? 0) + 1);
  const leftOut = [...counts].slice(-MAX_ROUND_VOTERS).map(([name, rounds]) => ({ name, rounds }));
  return { ...state, summed: { ...state.summed, leftOut } };
}

/** For a round that only compares weights. */
async function figuresOfAll<Seat extends Declared>(
  seats: readonly Seat[],
  sums: SumsOfTurn<Seat>,
): Promise<readonly Figures[]> {
  const summing = summingOf(seats, false);
  const rowless = summing.withLosses ? rowlessOf(seats) : [];
  if (rowless.length > 0)
    sums.warn(`The last weights are not compared, since these know no number of rows: ${rowless.join(', ')}.`);
  return summing.withLosses && rowless.length === 0 ? figuresOf((await sums.figures(summing)).losses) : [];
}

async function averaged<Seat extends Declared>(
  last: State,
  state: State,
  seats: readonly Seat[],
  rules: RunRules,
  sums: SumsOfTurn<Seat>,
): Promise<State> {
  const trained = seats.filter(({ trains }) => trains);
  const summing = summingOf(trained, true);
  const comparing = isCompared(last, rules);
  const { weight, losses } = await sums.figures({ ...summing, withLosses: summing.withLosses && comparing });
  const judged = comparing ? compared(state, figuresOf(losses), rules, reachesHeight(last, rules)) : state;
  const { digest, moments } = await sums.average();
  const { rows: _rows, ...summed } = state.summed ?? {};
  const { age, ...earlier } = last.result;
  const before = { ...earlier, ...(last.moments && { moments: last.moments }) };
  return {
    ...(await calibrated(last, judged, figuresOf(losses), sums.scaleLast)),
    result: { digest, age: age + rules.steps, members: [...new Set(trained.map(({ name }) => name))] },
    ...(moments && { moments }),
    summed: { ...summed, before, ...(summing.byRows && { rows: Math.round(weight) }) },
  };
}

/** The owners with a seat that has no number of rows, unless no seat has one. */
const rowlessOf = (seats: readonly Declared[]): string[] =>
  seats.some(({ hasRows }) => hasRows) ? [...new Set(seats.flatMap(({ name, hasRows }) => (hasRows ? [] : name)))] : [];

const summingOf = <Seat extends Declared>(counted: readonly Seat[], withBounds: boolean): Summing<Seat> => ({
  counted,
  byRows: counted.every(({ hasRows }) => hasRows),
  withLosses: counted.every(({ measures }) => measures),
  withScale: counted.every(({ calibrates }) => calibrates),
  withBounds,
});

const figuresOf = (losses: Losses | undefined): readonly Figures[] =>
  losses === undefined ? [] : [{ name: '', share: 1, ...losses }];

/** The age stays, so that the next round draws other batches. */
function undone({ moments: _moments, ...state }: State, before: NonNullable<Summed['before']>, summed: Summed): State {
  const { moments, ...weights } = before;
  const harmfulInRow = Math.min(MAX_HARMFUL_ROUNDS, (summed.harmfulInRow ?? 0) + 1);
  return {
    ...state,
    result: { ...weights, age: state.result.age },
    ...(moments && { moments }),
    summed: { ...summed, harmful: (summed.harmful ?? 0) + 1, harmfulInRow },
  };
}
