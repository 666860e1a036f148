/** The result of a round. It depends only on the last state and on the parts, so all members get the same. */
import { MAX_LOSS, MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import { calibrated, type ScaleLast } from './calibration.ts';
import { keepsPlain, refilled, shorteningOf } from './defence.ts';
import { commonLoss, type Figures, isBetter, isMeasured } from './figures.ts';
import { trustIn, withVerdicts } from './harm.ts';
import { type Average, type Part, type Pooled, pool } from './parts.ts';
import { afterRecall, isRecalling, recalled, withNextContest } from './recall.ts';
import { limitShares, lowerShares, sharesByRows, sum } from './shares.ts';
import {
  isAtPlateau,
  isClosing,
  isCompared,
  judges,
  latestRowsAge,
  onlyCompares,
  type Participation,
  type RunRules,
  reachesHeight,
  type State,
  type Stepped,
  trainedRounds,
} from './state.ts';

interface Member extends Pooled {
  readonly name: string;
}

interface Trainer extends Member {
  /** See trustIn. */
  readonly trust: number;
  readonly share: number;
  readonly isLimited: boolean;
}

/** @param parts in an order that all share */
export async function nextState(
  last: State,
  parts: readonly Part[],
  rules: RunRules,
  average: Average,
  scaleLast: ScaleLast = async (digest) => digest,
): Promise<State> {
  const members = [...Map.groupBy(parts, ({ name }) => name)].map(([name, own]) => ({ name, ...pool(own) }));
  const begun = { ...(judges(rules) ? withVerdicts(last, parts, rules) : last), round: last.round + 1 };
  if (isRecalling(begun)) return afterRecall(begun, figuresOf(begun, members), rules);
  if (begun.contest !== undefined) return withNextContest(afterContest(begun, figuresOf(begun, members), rules));
  const { comparesAtOnce: _comparesAtOnce, ...state } = begun;
  if (onlyCompares(last, rules)) {
    const figures = figuresOf(state, members);
    return calibrated(last, compared(state, figures, rules, true), figures, scaleLast);
  }
  const trained = members.filter(({ terms }) => terms.length > 0);
  const areTooFew = trained.length <= Math.min(rules.distrusted, members.length / 2);
  if (areTooFew || isClosing(state, rules)) {
    const figures = figuresOf(state, members);
    return calibrated(last, closed(state, figures, rules), figures, scaleLast);
  }

  const names = members.map(({ name }) => name);
  const trusted = trained.map((member) => ({
    ...member,
    trust: judges(rules) ? trustIn(state, member.name, names) : 1,
  }));
  const all = trainersOf(trusted, rules);
  const trainers = all.filter(({ share }) => share > 0);
  const rowsAge = latestRowsAge(
    state,
    rules,
    [state, ...parts].map((one) => one.rowsAge ?? 0),
  );
  const counted = { ...state, rowsAge, members: participationAfter(state, members, all) };
  const figures = figuresOf(counted, members);
  const judged = isCompared(last, rules)
    ? await calibrated(last, compared(counted, figures, rules, reachesHeight(last, rules)), figures, scaleLast)
    : counted;
  const next = resumed(last, counted, rules) ?? (await averaged(judged, trainers, rules, average));
  return recalled(last, mayCompareAtOnce(next, parts, rules) ? { ...next, comparesAtOnce: true } : next, rules);
}

/** Not if the run may end with this result. Its version could not tell of that end, and the code would have trained beyond it. */
function mayCompareAtOnce(state: State, parts: readonly Part[], rules: RunRules): boolean {
  const mayStop = rules.stopsEarly && isAtPlateau({ ...state, due: { ...state.result, loss: MAX_LOSS } }, rules);
  return (
    reachesHeight(state, rules) && !mayStop && parts.every(({ weights, goesOn }) => weights === undefined || goesOn)
  );
}

/** New rows after early stopping go on from the best weights. From the overfitted last ones, they might never beat those. */
export function resumed(last: State, { moments: _moments, ...state }: State, rules: RunRules): State | undefined {
  if (!rules.stopsEarly || !isAtPlateau(last, rules) || last.best === undefined) return undefined;
  const { digest, members } = last.best;
  return { ...state, result: { digest, age: last.result.age + rules.steps, members } };
}

/** Has those with rows. One without trust has the share 0, unless nobody has any. */
function trainersOf(
  members: readonly (Member & Pick<Trainer, 'trust'>)[],
  { maxShare, stakeLimits }: RunRules,
): readonly Trainer[] {
  const wanted = sharesByRows(members.map(({ rows }) => rows));
  const byStake = members.map(({ name }) => stakeLimits?.get(name) ?? 1);
  const limited = limitShares(stakeLimits ? limitShares(wanted, byStake) : wanted, maxShare);
  const shares = lowerShares(
    limited,
    members.map(({ trust }) => trust),
    maxShare,
  );
  return members.flatMap((member, at) =>
    limited[at] ? { ...member, share: shares[at] ?? 0, isLimited: (wanted[at] ?? 0) - limited[at] > 1e-9 } : [],
  );
}

async function averaged(state: State, trainers: readonly Trainer[], rules: RunRules, average: Average): Promise<State> {
  const averageWith = (scales: readonly number[]): Promise<Stepped> =>
    average(
      trainers.flatMap(({ terms, share }, at) =>
        terms.map(({ digest, factor }) => ({ digest, factor: factor * share * (scales[at] ?? 1) })),
      ),
    );
  const scales = rules.shortens ? shorteningOf(trainers, rules.maxShare < 1) : [];
  const members = trainers.map(({ name }) => name);
  const far = members.filter((_, at) => (scales[at] ?? 1) < 1);
  const { digest, moments } = await averageWith(far.length === 0 ? [] : refilled(trainers, scales));
  return {
    ...state,
    result: { digest, age: state.result.age + rules.steps, members },
    ...(moments && { moments }),
    ...(far.length > 0 && { contest: { ...(await averageWith([])), far } }),
  };
}

/** A member's figures count as much as its weights last did. */
function figuresOf(state: State, members: readonly Member[]): readonly Figures[] {
  const measured = members.flatMap(({ name, losses }) => (losses && isMeasured(losses) ? { name, ...losses } : []));
  const shares = sharesByRows(measured.map(({ name }) => state.members.find((one) => one.name === name)?.share ?? 0));
  return measured.map((one, at) => ({ ...one, share: shares[at] ?? 0 })).filter(({ share }) => share > 0);
}

function afterContest({ contest, ...state }: State, figures: readonly Figures[], rules: RunRules): State {
  if (contest === undefined) return state;
  const { digest, moments, far } = contest;
  const isUnjudged = rules.needsNoFigures && figures.every(({ name }) => far.includes(name));
  if (isUnjudged || keepsPlain(figures, far, rules.distrusted > 0))
    return { ...state, result: { ...state.result, digest }, ...(moments && { moments }) };
  const named = (one: Participation): Participation =>
    far.includes(one.name) ? { ...one, shortened: (one.shortened ?? 0) + 1 } : one;
  return { ...state, members: state.members.map(named) };
}

export function compared(state: State, figures: readonly Figures[], rules: RunRules, isDue: boolean): State {
  const { result, best } = state;
  // Where nobody has ever had a figure, later weights are taken to be better.
  const beats = figures.length === 0 ? best?.loss === MAX_LOSS : isBetter(figures, rules);
  const isBest = best === undefined || (!rules.keepsBest && beats);
  const measured = { ...result, loss: commonLoss(figures) };
  // Members and rows change, and with them the loss of the best weights.
  const ofRival = figures.map((one) => ({ ...one, result: one.rival }));
  const kept = best && (figures.length === 0 ? best : { ...best, loss: commonLoss(ofRival) });
  return {
    ...state,
    comparedAge: result.age,
    best: isBest ? measured : (kept ?? measured),
    ...(isDue && { due: measured }),
  };
}

/** Weights that were never trained become no version. */
export function closed(state: State, figures: readonly Figures[], rules: RunRules): State {
  if (state.best === undefined && trainedRounds(state, rules) === 0) return { ...state, isOver: true };
  return { ...compared(state, figures, rules, true), isOver: true };
}

function participationAfter(state: State, members: readonly Member[], trainers: readonly Trainer[]): Participation[] {
  const present = members.map(({ name, isRefused, isLate }): Participation => {
    const { trust: lastTrust = 1, ...before }: Participation = state.members.find((one) => one.name === name) ?? {
      name,
      rounds: 0,
      share: 0,
    };
    const trainer = trainers.find((one) => one.name === name);
    const trust = trainer?.trust ?? lastTrust;
    return {
      ...before,
      ...(trainer && { rounds: before.rounds + Number(trainer.share > 0), share: trainer.share }),
      ...(trust < 1 && { trust }),
      ...(trainer && trust < 1 && { lowered: (before.lowered ?? 0) + 1 }),
      ...(trainer?.isLimited && { limited: true }),
      ...(isLate && { late: (before.late ?? 0) + 1 }),
      ...(isRefused && { refused: (before.refused ?? 0) + 1 }),
    };
  });
  const away = state.members.filter(({ name }) => !members.some((one) => one.name === name));
  return [...inProportion(present, state.members, trainers), ...away].slice(0, MAX_ROUND_VOTERS);
}

/**
 * A member that sits a round out still measures, by its last share. So the trainers divide what they had before, and not the whole.
 * For example, of [.6, .3, .1], the last one trains alone: it keeps .1, and does not get 1.
 */
function inProportion(
  present: readonly Participation[],
  before: readonly Participation[],
  trainers: readonly Trainer[],
): readonly Participation[] {
  const trains = ({ name }: Participation): boolean => trainers.some((one) => one.name === name);
  const earlierShare = ({ name }: Trainer): number => before.find((one) => one.name === name)?.share ?? 0;
  const known = trainers.filter((one) => earlierShare(one) > 0 && one.share > 0);
  if (known.length === 0 || present.every((one) => trains(one) || !one.share)) return present;
  const factor = sum(known.map(earlierShare)) / sum(known.map(({ share }) => share));
  const scaled = present.map((one) => (trains(one) ? factor : 1) * (one.share ?? 0));
  const total = sum(scaled);
  return present.map((one, at) => ({ ...one, share: (scaled[at] ?? 0) / total }));
}
