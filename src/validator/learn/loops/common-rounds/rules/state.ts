/** What all members agree on after each round, and what follows from it. Pure. */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import {
  type CodeBest,
  MAX_HARMFUL_ROUNDS,
  MAX_LOSS,
  MAX_ROUND_VOTERS,
  rankOf,
  type ServerOptimizer,
} from '../../../../../api/index.ts';
import { encode } from '../../../../../lib/codec/index.ts';
import { totalsSchema } from './test-totals.ts';

/** Sums of such numbers stay exact. */
export const amount = z.int().min(0).max(1e15);
export const digest = z.string().regex(/^[0-9a-f]{64}$/);
/** A loss, or any other figure of which less is better. */
export const loss = z.number().min(-MAX_LOSS).max(MAX_LOSS);
/** NaN counts as not measured. */
export const withinLimits = (value: number): number => (value < MAX_LOSS ? Math.max(-MAX_LOSS, value) : MAX_LOSS);
const name = z.string().max(253);
const names = z.array(name).max(MAX_ROUND_VOTERS);

/** Weights by the SHA-256 of their little-endian numbers, their age, and the members whose changes their last round had. */
const result = z.object({ digest, age: amount, members: names });
export type Result = z.output<typeof result>;
/** So many changes of rows can be undone. Each costs one copy of the weights on the volume. */
export const MAX_EARLIER = 3;
const earlier = result.omit({ age: true });
/** With their loss on the validation rows of all. */
const measured = result.extend({ loss });
export type Measured = z.output<typeof measured>;

/** What a server optimizer remembers, as digests of weights. */
const moments = z.object({ first: digest, second: digest.exactOptional(), steps: amount });
export type Moments = z.output<typeof moments>;

/** The weights after a round, and the moments that go with them. */
export interface Stepped {
  readonly digest: string;
  readonly moments?: Moments;
}

/** See CommonRoundsStatus. */
const participation = z.object({
  name,
  rounds: amount,
  share: z.number().min(0).max(1).exactOptional(),
  limited: z.literal(true).exactOptional(),
  trust: z.number().min(0).max(1).exactOptional(),
  lowered: amount.exactOptional(),
  shortened: amount.exactOptional(),
  refused: amount.exactOptional(),
  late: amount.exactOptional(),
});
export type Participation = z.output<typeof participation>;

/** What a judge holds against an owner. See harm.ts. */
const debt = z.object({ name, judge: name, amount });
export type Debt = z.output<typeof debt>;
/** So many members can all hold a debt against each other. */
export const MAX_JUDGES = 16;
export const MAX_DEBTS = MAX_JUDGES ** 2;

/** What rounds with masks keep besides. See CommonRoundsStatus. */
const summed = z.object({
  rows: amount.exactOptional(),
  /** What the next round goes back to if `result` does harm. */
  before: z.object({ digest, members: names, moments: moments.exactOptional() }).exactOptional(),
  harmful: amount.exactOptional(),
  harmfulInRow: amount.exactOptional(),
  endedBy: names.exactOptional(),
  leftOut: z
    .array(z.object({ name, rounds: amount }))
    .max(MAX_ROUND_VOTERS)
    .exactOptional(),
  /** Of the best weights, once the run has ended. */
  totals: totalsSchema.exactOptional(),
});
export type Summed = z.output<typeof summed>;

export const stateSchema = z.object({
  /** The number of the next round. Round 0 chooses where to start. Some later ones only compare weights, and add no age. */
  round: amount,
  /** The id of the state before. Absent in the result of round 0. */
  after: digest.exactOptional(),
  /** The age at which the run began. */
  firstAge: amount,
  /** What a round adds to the age. Rounds of another length are counted anew. */
  steps: amount.exactOptional(),
  result,
  moments: moments.exactOptional(),
  /**
   * The next round chooses between `result` and these weights. They are the plain average if `result` has shortened the changes of the
   * `far` members. Without such members, they are the first of `untried`.
   */
  contest: z.object({ digest, moments: moments.exactOptional(), far: names }).exactOptional(),
  best: measured.exactOptional(),
  /** The last result that is due as a version. It has been compared with the best. */
  due: measured.exactOptional(),
  /** The age of the last result that was compared. */
  comparedAge: amount,
  /** `result` is due as a version, and gets a round of its own for its losses, so that these need not wait for the next weights. */
  comparesAtOnce: z.literal(true).exactOptional(),
  /** The age at which a member last got new rows. */
  rowsAge: amount,
  /** The weights that were the best before each of the last changes of rows, the latest first. See recall.ts. */
  earlier: z.array(earlier).max(MAX_EARLIER).exactOptional(),
  /** Those that have yet to be compared with `result` on the present rows. */
  untried: z
    .array(earlier)
    .max(MAX_EARLIER + 1)
    .exactOptional(),
  /** Only in a start: its member has given up a run that its gate had held back. */
  hasGoneBack: z.literal(true).exactOptional(),
  /** No member had anything left to train. */
  isOver: z.literal(true).exactOptional(),
  members: z.array(participation).max(MAX_ROUND_VOTERS),
  debts: z.array(debt).max(MAX_DEBTS).exactOptional(),
  /** See spent-steps.ts. */
  spent: z
    .array(z.object({ name, steps: amount }))
    .max(MAX_ROUND_VOTERS)
    .exactOptional(),
  summed: summed.exactOptional(),
});
export type State = z.output<typeof stateSchema>;

/** What the spec says about a run. It is the same for all members. */
export interface RunRules {
  /** What a round adds to the age. */
  readonly steps: number;
  readonly everyAge: number;
  /** Infinite unless the spec names them. */
  readonly rounds: number;
  /** Whether results between two versions can become the best. */
  readonly comparesOften: boolean;
  /** Whether the best weights stay, however good later ones are. */
  readonly keepsBest: boolean;
  readonly patience: number;
  readonly minDelta: string | undefined;
  readonly stopsEarly: boolean;
  readonly shortens: boolean;
  /** Whether a change counts fully if none of the others has a figure for its harm. Code need not report one. */
  readonly needsNoFigures?: boolean;
  /** Whether earlier weights are tried after new rows. Code must get the results that its own framework would compute. */
  readonly recalls?: boolean;
  readonly maxShare: number;
  /** Where owners have deposits: the largest share that its stake allows to each. */
  readonly stakeLimits?: ReadonlyMap<string, number> | undefined;
  /** So many members cannot choose the start, or keep a run going, by themselves. */
  readonly distrusted: number;
  /** Whether members judge each other although none is distrusted. */
  readonly judgesInFleet?: boolean;
  readonly server?: ServerOptimizer | undefined;
  /** See `code.best`. */
  readonly best?: CodeBest | undefined;
  /** Present with `learning.secureSum`. `sumsTests`: whether the members have test rows of their own. */
  readonly masks?: { readonly sumsTests: boolean } | undefined;
}

/** A young model changes fast, and is compared whenever its age has grown by this factor. */
const GROWTH = 1.1;
/** A new validator starts at the height of the newest version, which can be this far above its weights. */
const HEIGHTS_AHEAD = 16;

export const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** Names a state in votes. */
export const idOf = (state: State): string => sha256(encode(state));

export const firstState = (first: Omit<Result, 'members'>, firstAge = first.age): State => ({
  ...{ round: 0, firstAge, result: { ...first, members: [] } },
  ...{ comparedAge: first.age, rowsAge: first.age, members: [] },
});

/** All weights that a member must have before it takes a state. */
export const digestsOf = (state: State | undefined): readonly string[] => [
  ...new Set([
    ...[state?.result, state?.contest, state?.best, state?.due, state?.summed?.before].flatMap(
      (one) => one?.digest ?? [],
    ),
    ...[state?.earlier ?? [], state?.untried ?? []].flat().map((one) => one.digest),
    ...[state?.moments, state?.contest?.moments, state?.summed?.before?.moments].flatMap(digestsOfMoments),
  ]),
];

export const digestsOfMoments = (one: Moments | undefined): readonly string[] =>
  [one?.first ?? [], one?.second ?? []].flat();

/** The figure of measured weights, as the code has named it. Undefined if nobody has told one. */
export const figureOf = ({ loss: rank }: Measured, best: CodeBest | undefined): number | undefined =>
  rank < MAX_LOSS ? rankOf(best, rank) : undefined;

export const trainedRounds = ({ result, firstAge }: State, { steps }: RunRules): number =>
  Math.max(0, Math.floor((result.age - firstAge) / steps));

export const isStoppedForHarm = ({ summed }: State): boolean => (summed?.harmfulInRow ?? 0) >= MAX_HARMFUL_ROUNDS;

/** Whether the members judge each other's changes. */
export const judges = ({ distrusted, judgesInFleet = false, shortens, masks }: RunRules): boolean =>
  (distrusted > 0 || judgesInFleet) && shortens && masks === undefined;

/** Whether the next round is the last, which only compares weights. */
export const isClosing = (state: State, rules: RunRules): boolean =>
  trainedRounds(state, rules) >= rules.rounds || state.summed?.endedBy !== undefined || isStoppedForHarm(state);

/** Whether a run that has ended with this state needs one more round, for the sum of its test rows. */
export const lacksTotals = ({ best, summed }: State, { masks }: RunRules): boolean =>
  masks?.sumsTests === true && best !== undefined && summed?.totals === undefined;

export const reachesHeight = ({ result, comparedAge }: State, { everyAge }: RunRules): boolean =>
  Math.floor(result.age / everyAge) > Math.floor(comparedAge / everyAge);

/** Whether the next round only compares the result, although the run goes on. Members train meanwhile, for the round after it. */
export const onlyCompares = (state: State, rules: RunRules): boolean =>
  state.comparesAtOnce === true &&
  state.contest === undefined &&
  reachesHeight(state, rules) &&
  !isClosing(state, rules);

/** Whether the next round compares the result with the best, even if training goes on. */
export function isCompared(state: State, rules: RunRules): boolean {
  const { result, comparedAge, rowsAge } = state;
  const hasGrown = result.age > comparedAge && result.age - rowsAge >= GROWTH * (comparedAge - rowsAge);
  // A run that begins with trained weights has to beat them.
  const beginsTrained = state.best === undefined && state.firstAge > 0 && result.age === state.firstAge;
  return beginsTrained || reachesHeight(state, rules) || (rules.comparesOften && hasGrown);
}

/** The latest of these ages at which members say that they got new rows. One that is far ahead would keep the run from ever ending. */
export const latestRowsAge = ({ result }: State, { everyAge }: RunRules, claimed: readonly number[]): number =>
  Math.max(0, ...claimed.filter((age) => age <= result.age + HEIGHTS_AHEAD * everyAge));

/** @param rowsAge when a member last got new rows, which the state may not have yet */
export function isAtPlateau(state: State, { patience }: RunRules, rowsAge = 0): boolean {
  const { due, best } = state;
  return due !== undefined && best !== undefined && due.age - Math.max(best.age, state.rowsAge, rowsAge) >= patience;
}

export const hasEnded = (state: State, rules: RunRules, rowsAge = 0): boolean =>
  state.isOver === true || (rules.stopsEarly && isAtPlateau(state, rules, rowsAge));
