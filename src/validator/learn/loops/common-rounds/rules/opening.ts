/**
 * The result of round 0, in which the members of a new group choose where to go on. Pure.
 *
 * A claim is *vouched for* if more owners than are distrusted make it, or have signed it in an earlier decision. Then an honest one has.
 */
import { MAX_LOSS, MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { deepEqual } from '../../../../../lib/base/index.ts';
import { spentBy, withSpent } from './spent-steps.ts';
import { firstState, idOf, type Measured, type Participation, type RunRules, type State } from './state.ts';

export interface Start {
  readonly name: string;
  readonly state: State;
  /** The earlier decision that came with it, if its signatures vouch for it. That of another run proves only weights and counts. */
  readonly decided?: { readonly state: State; readonly isSameRun: boolean } | undefined;
}

/**
 * Takes the most advanced decision, or weights of the age that more members claim than are distrusted. Weights that nothing vouches
 * for come last, and bring nothing else with them. Of several starts with one age, it is the one that most have. In a tie, one that has gone
 * back wins: one of two owners is enough to undo a run that its gate has held back. First weights that differ are not averaged, since that
 * would shrink them.
 *
 * For example, two honest owners start at the ages 15 and 10, and a liar claims 14. Two of them claim at least 14, so that is the least age to
 * take. If the start of 15 comes with its decision, it wins. If it does not, the liar's weights are taken, but not its word that the run is over.
 */
export function openingState(all: readonly Start[], rules: RunRules): State | undefined {
  const { distrusted } = rules;
  const isShared = (start: Start, among: readonly Start[]): boolean =>
    supportFor(start, among, ({ result }) => result.digest) > distrusted;
  // The run that enough owners have given up has a true decision, which must not bring it back.
  const goneBack = all
    .filter(({ state }) => state.hasGoneBack && distrusted > 0)
    .filter((start, _, among) => isShared(start, among));
  const starts = goneBack.length > 0 ? goneBack : all;
  const claimed = reached(starts, ({ result }) => result.age, distrusted);
  const ageOf = ({ state }: Start): number => state.result.age;
  const proven = starts.filter((start) => provesWeights(start) && ageOf(start) >= claimed);
  const atClaimed = starts.filter((start) => ageOf(start) === claimed);
  const shared = atClaimed.filter((start) => isShared(start, atClaimed));
  const vouched = proven.length + shared.length > 0 ? [...proven, ...shared] : atClaimed;
  const latest = starts.filter((start) => vouched.includes(start) && ageOf(start) === Math.max(...vouched.map(ageOf)));
  // Several runs may have reached one age, and those who share weights know which goes on.
  const present = latest.filter(
    (start) => shared.includes(start) || (proven.includes(start) && start.decided?.isSameRun),
  );
  const candidates = present.length > 0 ? present : latest;
  const alike = mostCommon(candidates, (state) => ({ ...state, result: { ...state.result, digest: '' } }), distrusted);
  const [chosen] = mostCommon(alike, (state) => state, distrusted);
  if (chosen === undefined) return undefined;
  const whole = isVouchedFor(alike, distrusted) ? chosen.state : vouchedPartOf(chosen, all, rules);
  const { hasGoneBack: _hasGoneBack, after: _after, ...state } = whole;
  return { ...state, round: 1 };
}

/** The start of a member that has only the weights of a version, and the best. So a server optimizer begins anew. */
export function stateOfVersion({ state, weights }: { readonly state: State; readonly weights: Measured }): State {
  const { contest: _contest, moments: _moments, earlier: _earlier, untried: _untried, isOver, ...all } = state;
  const { before: _before, ...summed } = state.summed ?? {};
  const rest = { ...all, ...(state.summed && { summed }) };
  const due = state.due?.digest === weights.digest ? state.due : weights;
  const { loss: _loss, ...result } = due;
  return { ...rest, round: 0, result, due, comparedAge: result.age, ...(isOver && due === state.due && { isOver }) };
}

/** The starts to which a decision can lead. */
const startsAfter = (state: State): readonly State[] => [
  state,
  ...[state.due ?? [], state.best ?? []].flat().map((weights) => stateOfVersion({ state, weights })),
];

/** Whether a decision has the weights of a start, with their age. */
export const namesWeights = (decided: State, { result }: State): boolean =>
  startsAfter(decided).some((one) => one.result.digest === result.digest && one.result.age === result.age);

const provesWeights = ({ state, decided }: Start): boolean =>
  decided !== undefined && namesWeights(decided.state, state);

const provesAll = ({ state, decided }: Start): boolean =>
  decided?.isSameRun === true && startsAfter(decided.state).some((one) => deepEqual(one, state));

const supportOf = (starts: readonly Start[]): number => new Set(starts.map(({ name }) => name)).size;

const supportFor = ({ state }: Start, all: readonly Start[], viewOf: (state: State) => unknown): number =>
  supportOf(all.filter((one) => deepEqual(viewOf(one.state), viewOf(state))));

const isVouchedFor = (alike: readonly Start[], distrusted: number): boolean =>
  supportOf(alike) > distrusted || alike.some(provesAll);

/** The highest value that more members have reached than are distrusted. */
function reached(starts: readonly Start[], value: (state: State) => number, distrusted: number): number {
  const members = [...Map.groupBy(starts, ({ name }) => name).values()];
  const values = members.map((own) => Math.max(...own.map(({ state }) => value(state)))).sort((a, b) => b - a);
  return values[Math.min(distrusted, values.length - 1)] ?? 0;
}

function mostCommon(starts: readonly Start[], viewOf: (state: State) => State, distrusted: number): readonly Start[] {
  const groups = [...Map.groupBy(starts, ({ state }) => idOf({ ...viewOf(state), round: 0 })).values()];
  const vouched = (alike: readonly Start[]): number => Number(isVouchedFor(alike, distrusted));
  const goneBack = ([one]: readonly Start[]): number => Number(one?.state.hasGoneBack === true);
  groups.sort((a, b) => vouched(b) - vouched(a) || supportOf(b) - supportOf(a) || goneBack(b) - goneBack(a));
  return groups[0] ?? [];
}

/** The weights of a start, with what is vouched for of the rest. Such a run is never over. */
function vouchedPartOf(chosen: Start, starts: readonly Start[], { distrusted, steps }: RunRules): State {
  const shared = <T>(viewOf: (state: State) => T): T | undefined => {
    const found = starts.find((one) => viewOf(one.state) !== undefined && supportFor(one, starts, viewOf) > distrusted);
    return found && viewOf(found.state);
  };
  const { state, decided } = chosen;
  const proven = <T>(viewOf: (state: State) => T): T | undefined =>
    provesWeights(chosen) && decided && deepEqual(viewOf(decided.state), viewOf(state)) ? viewOf(state) : undefined;
  const { digest, age } = state.result;
  const firstAge = Math.min(
    age,
    reached(starts, (one) => one.firstAge, distrusted),
  );
  const first = { ...firstState({ digest, age }, firstAge), steps };
  // Restored weights have to be beaten, and each member has its own loss for them.
  const restored = state.best?.digest === digest ? { ...first.result, loss: MAX_LOSS } : undefined;
  const best = shared((one) => one.best) ?? restored;
  const [moments, summed] = [proven((one) => one.moments), shared((one) => one.summed)];
  const debts = (provesWeights(chosen) ? decided?.state.debts : undefined) ?? shared((one) => one.debts);
  const record = proven((one) => [one.firstAge, one.members]) !== undefined && state.firstAge === firstAge;
  const members = record ? state.members : reachedCounts(starts, distrusted);
  const owners = new Set(starts.flatMap((one) => one.state.spent?.map(({ name }) => name) ?? []));
  return withSpent(
    {
      ...first,
      members,
      ...(best && { best }),
      ...(moments && { moments }),
      ...(summed && { summed }),
      ...(debts && { debts }),
    },
    [...owners].map((name) => ({ name, spent: reached(starts, (one) => spentBy(one, name), distrusted) })),
  );
}

function reachedCounts(starts: readonly Start[], distrusted: number): Participation[] {
  const names = new Set(starts.flatMap(({ state }) => state.members.map(({ name }) => name)));
  const counts = [...names].map((name): Participation => {
    const countOf = (field: Exclude<keyof Participation, 'name'>): number =>
      reached(starts, ({ members }) => Number(members.find((one) => one.name === name)?.[field] ?? 0), distrusted);
    const [share, shortened, refused, lowered] = [
      countOf('share'),
      countOf('shortened'),
      countOf('refused'),
      countOf('lowered'),
    ];
    return {
      ...{ name, rounds: countOf('rounds'), ...(share > 0 && { share }) },
      ...(countOf('limited') > 0 && { limited: true }),
      ...(countOf('late') > 0 && { late: countOf('late') }),
      ...{ ...(shortened > 0 && { shortened }), ...(refused > 0 && { refused }), ...(lowered > 0 && { lowered }) },
    };
  });
  return counts.filter(({ rounds, share }) => rounds > 0 || share !== undefined).slice(0, MAX_ROUND_VOTERS);
}
