/**
 * Owners judge each other's changes on their own validation rows, and harm that adds up lowers a share. Pure. See ADR 159.
 *
 * The *verdicts* on a round travel with the offers of the next one. Each judge keeps a *debt* for each other owner in the state, and an owner
 * loses *trust* only by what nearly all judges hold against it. bench/common-rounds measures what the limits cost and prevent.
 */
import { MIN_FOR_MAJORITY } from './figures.ts';
import { type Part, pool, type Term, type Verdict } from './parts.ts';
import { asEquals, medianOf, sum } from './shares.ts';
import { type Debt, MAX_DEBTS, type RunRules, type State } from './state.ts';

/** Harm and debts count in thousandths of the judge's loss. */
const UNIT = 1000;
export const MAX_HARM = 1000;
/** So much harm is forgiven in each round. */
const SLACK = 20;
/** A lowered owner gets less, or it would keep just the share whose harm is forgiven. It mostly has to repay with changes that help. */
const LAST_SLACK = 2;
/** Long after the best weights, honest changes do harm by overfitting, and reversed labels seem to help. Only harm above this counts then, and no help. */
const OVERFITTED_SLACK = 300;
/** That begins when a version is so many rounds after the best weights, and its loss is higher by this share. */
const [OVERFITTED_ROUNDS, OVERFITTED_LOSS] = [20, 0.1];
/** An owner counts fully up to this debt, and not at all from twice of it. */
const TOLERATED = 100;
/** See leverOf. Among three owners, one with the share 2/3 counts four times as much as each other one. */
const MAX_LEVER = 4;
const MAX_DEBT = 10 * TOLERATED;
/** Among so many owners, one that cannot judge would block the others, and two judges are still left without it. */
const WITH_SPARE_JUDGE = MIN_FOR_MAJORITY + 1;
/** A judge with less than this part of the usual share has too few rows to see what the others see, and would block them. */
const SMALL_JUDGE = 1 / 3;

type RowLosses = readonly number[];

/**
 * What each other owner's change adds to the own loss of the average. All count the same in that average, and none is longer than the usual
 * one, so that nobody can make the others look harmful.
 * @param lossOf for each row, of the weights from which the round began, plus changes. Undefined if this member cannot judge
 */
export async function verdictsOn(
  parts: readonly Part[],
  self: string,
  lossOf: (terms: readonly Term[]) => Promise<RowLosses | undefined>,
): Promise<Verdict[]> {
  const changes = [...Map.groupBy(parts, ({ name }) => name)]
    .map(([name, own]) => ({ name, ...pool(own) }))
    .filter(({ terms }) => terms.length > 0);
  const usual = medianOf(asEquals(changes), ({ length }) => length);
  const lossWithout = (left?: string): Promise<RowLosses | undefined> =>
    lossOf(
      changes.flatMap(({ name, terms, length }) => {
        const scale = (length > usual ? usual / length : 1) / changes.length;
        return name === left ? [] : terms.map(({ digest, factor }) => ({ digest, factor: factor * scale }));
      }),
    );
  const withAll = changes.length < MIN_FOR_MAJORITY ? undefined : await lossWithout();
  const verdicts: Verdict[] = [];
  for (const { name } of withAll === undefined ? [] : changes.filter((one) => one.name !== self)) {
    const harm = harmOf(withAll ?? [], (await lossWithout(name)) ?? [], changes.length);
    if (!Number.isNaN(harm)) verdicts.push({ name, harm: Math.max(-MAX_HARM, Math.min(MAX_HARM, harm)) || 0 });
  }
  return verdicts;
}

/**
 * The mean rise of the loss over the judge's rows. Those are the same in each round, so a rise that is only their chance would come again and
 * again, and add up to a debt. So its standard error is subtracted, and a mean within that counts as at most LAST_SLACK. For example, rises of
 * 0.1 in all four rows count fully, and rises of 1, -0.6, 0.4 and -0.4 do not, although their mean is the same.
 */
function harmOf(withChange: RowLosses, without: RowLosses, changes: number): number {
  const rises = withChange.map((loss, row) => loss - (without[row] ?? Number.NaN));
  const mean = sum(rises) / rises.length;
  const error = Math.sqrt(sum(rises.map((rise) => (rise - mean) ** 2))) / rises.length;
  const harm = Math.round(UNIT * changes * mean);
  if (mean < -error) return harm;
  return Math.max(-LAST_SLACK, Math.min(LAST_SLACK, harm), Math.round(UNIT * changes * (mean - error)));
}

/** Adds the verdicts of a round to the debts. Only present members judge and are judged, and an owner with several seats has one voice. */
export function withVerdicts(last: State, parts: readonly Part[], rules: RunRules): State {
  const isOverfitted = hasPassedBest(last, rules);
  const names = [...new Set(parts.map(({ name }) => name))];
  const state = withInherited(last, names);
  const judged = names.flatMap((judge) => {
    const verdicts = parts.find((part) => part.name === judge && part.verdicts !== undefined)?.verdicts ?? [];
    return names.flatMap((name): Debt[] => {
      const harm = name === judge ? undefined : verdicts.find((one) => one.name === name)?.harm;
      // Rows of a single class find no harm and no help in anything.
      if (harm === undefined || (harm === 0 && debtOf(state, name, judge) === undefined)) return [];
      const trust = trustIn(state, name, names);
      const slack = trust === 0 || (trust < 1 && harm >= -LAST_SLACK) ? LAST_SLACK : SLACK;
      const lever = leverOf(state, name, names.length);
      const added = isOverfitted ? Math.max(0, harm - OVERFITTED_SLACK) * lever : harm * lever - slack;
      const owed = (debtOf(state, name, judge) ?? 0) + Math.round(added);
      return [{ name, judge, amount: Math.max(0, Math.min(MAX_DEBT, owed)) }];
    });
  });
  const { debts: before = [], ...rest } = state;
  const kept = before.filter(({ name, judge }) => !judged.some((one) => one.name === name && one.judge === judge));
  const isKept = ({ amount }: Debt): boolean => amount > 0 || names.length <= WITH_SPARE_JUDGE;
  const debts = [...judged, ...kept].filter(isKept).slice(0, MAX_DEBTS);
  return debts.length === 0 ? rest : { ...rest, debts };
}

function hasPassedBest({ best, due, rowsAge }: State, { steps }: RunRules): boolean {
  if (best === undefined || due === undefined) return false;
  const isLater = due.age - Math.max(best.age, rowsAge) >= OVERFITTED_ROUNDS * steps;
  return isLater && due.loss - best.loss > OVERFITTED_LOSS * Math.abs(best.loss);
}

/** An owner that joins begins with the debts on which the others have agreed. Otherwise it would give a lowered share back. */
function withInherited(state: State, present: readonly string[]): State {
  const isKnown = (judge: string): boolean =>
    state.members.some(({ name }) => name === judge) || state.debts?.some((debt) => debt.judge === judge) === true;
  const inherited = present
    .filter((judge) => !isKnown(judge))
    .flatMap((judge) =>
      present.map((name) => ({
        name,
        judge,
        amount: agreedDebt(state, name, [...new Set([name, ...state.result.members])]),
      })),
    )
    .filter(({ name, judge, amount }) => name !== judge && amount > 0);
  return inherited.length === 0 ? state : { ...state, debts: [...(state.debts ?? []), ...inherited] };
}

/**
 * The factor for the share of an owner, from 0 to 1. Up to four owners, all others must hold a debt against it, and two thirds of them among
 * more. A liar and one unlucky honest owner could otherwise exclude another. Among four, one that has never judged it is left out.
 * Small judges need not agree if the others hold twice the debt.
 * @param present all members of the round
 */
export const trustIn = (state: State, name: string, present: readonly string[]): number =>
  Math.max(0, Math.min(1, 2 - agreedDebt(state, name, present) / TOLERATED));

function agreedDebt(state: State, name: string, present: readonly string[]): number {
  const judges = present.filter((judge) => judge !== name);
  const debtsAt = (some: readonly string[]) => some.map((judge) => debtOf(state, name, judge));
  const all = debtsAt(judges);
  const blind = present.length === WITH_SPARE_JUDGE ? all.indexOf(undefined) : -1;
  const ofAll = reachedByMost(all.filter((_, at) => at !== blind));
  const ofLarge = reachedByMost(debtsAt(withoutSmall(state, judges)));
  return present.length < MIN_FOR_MAJORITY ? 0 : Math.max(ofAll, Math.floor(ofLarge / 2));
}

const reachedByMost = (debts: readonly (number | undefined)[]): number =>
  debts.map((debt) => debt ?? 0).sort((a, b) => a - b)[Math.floor((debts.length - 1) / 3)] ?? 0;

/** More than half always stay, so liars cannot become the only judges by false rows. Of the shares .47, .14 and .04, the last is small. */
function withoutSmall(state: State, judges: readonly string[]): readonly string[] {
  const shares = judges.map((judge) => shareOf(state, judge)).sort((a, b) => a - b);
  const usual = shares[Math.floor((shares.length - 1) / 2)] ?? 0;
  return judges.filter((judge) => shareOf(state, judge) >= SMALL_JUDGE * usual);
}

const shareOf = ({ members }: State, name: string): number => members.find((one) => one.name === name)?.share ?? 0;

/** A change does so many times the harm that it would do with the share of an average other member. */
function leverOf(state: State, name: string, present: number): number {
  const share = shareOf(state, name);
  return Math.min(MAX_LEVER, Math.max(1, (share * (present - 1)) / (1 - share)));
}

/** Up to four owners, it is undefined only if the judge has never told an effect of that owner's changes. */
const debtOf = ({ debts }: State, name: string, judge: string): number | undefined =>
  debts?.find((one) => one.name === name && one.judge === judge)?.amount;
