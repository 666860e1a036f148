import { FULL_FACTOR, MIN_FACTOR } from '../../lib/base/index.ts';
import { type Charter, type CharterModel, hasData, type Member } from '../../network/membership/index.ts';
import { cappedWeights, isMajority } from '../../network/trust/index.ts';
import { ageOf, heightAfterNext, type VoterStates } from './voting-sets.ts';
import { weighted } from './weights.ts';

/** Factors change at most this often, and a validator keeps the full one for this long after it was created. */
export const FACTOR_SECONDS = 3600;
/** A factor falls by at most this in one update. Above a half it cannot stop a version, so two hours of trouble do not. */
const MAX_FALL = 20;
/** Factors are multiples of this, so that noise in the ratings makes no charters. */
const STEP = 5;

/** The parts of a charter that have to do with factors. */
export interface RecordedFactors extends Pick<Charter, 'factorsAt'> {
  readonly members?: readonly Pick<Member, 'peerId' | 'factor' | 'earlierFactor'>[];
  readonly models: readonly Pick<CharterModel, 'uid' | 'factorsFrom'>[];
}

/** What the factors of the next charter depend on. */
export interface FactorWorld extends Pick<VoterStates, 'reportOf' | 'isListening'> {
  readonly recorded: RecordedFactors | undefined;
  /** Unix seconds. */
  readonly nowSeconds: number;
  /** The combined score of a validator, 0..1; undefined if it is new, or nobody has rated it. */
  readonly scoreOf: (member: Member) => number | undefined;
  /** The members come with their factors, and ratings do not count. */
  readonly areFixed: boolean;
}

type Content = Pick<Charter, 'members' | 'models' | 'factorsAt'>;
type FactorOf = (member: Member) => number;

/** Twice the score, between a quarter and 1, in percent. So a neutral reputation has the full factor. */
export const factorOfScore = (score: number): number =>
  Math.min(FULL_FACTOR, Math.max(MIN_FACTOR, Math.round((2 * score * FULL_FACTOR) / STEP) * STEP));

/**
 * Gives the members of the next charter their factors. After a change, the earlier factors count beside the new ones up to the height
 * after the next, and are dropped after an hour: see `factorsOfHeight`. While all factors are full, nothing is added to the charter.
 */
export function withFactors<C extends Content>(content: C, world: FactorWorld): C {
  const { recorded, nowSeconds } = world;
  const known = new Map(recorded?.members?.map((member) => [member.peerId, member]));
  const present: FactorOf = ({ peerId }) => known.get(peerId)?.factor ?? FULL_FACTOR;
  // A time that is far ahead comes from a wrong clock, and must not hold the factors until then.
  const isDue = world.isListening && Math.abs(nowSeconds - (recorded?.factorsAt ?? 0)) >= FACTOR_SECONDS;
  const next = nextFactors(content.members, present, isDue, world);
  const isChanged = content.members.some((member) => next(member) !== present(member));
  const members = content.members.map((member): Member => {
    const { factor: _, ...plain } = member;
    const factor = next(member);
    const kept = isDue ? undefined : known.get(member.peerId)?.earlierFactor;
    const earlierFactor = isChanged ? present(member) : (kept ?? factor);
    return { ...plain, ...(factor < FULL_FACTOR && { factor }), ...(earlierFactor !== factor && { earlierFactor }) };
  });
  if (members.every(({ earlierFactor }) => earlierFactor === undefined)) return { ...content, members };
  const voters = weighted(cappedWeights(members));
  const models = content.models.map((model) => {
    const age = (): number => Math.max(ageOf(model.uid, voters, world.reportOf) ?? 0, model.certified?.age ?? 0);
    const factorsFrom =
      isChanged && hasData(model)
        ? heightAfterNext(age(), model)
        : recorded?.models.find(({ uid }) => uid === model.uid)?.factorsFrom;
    return factorsFrom === undefined ? model : { ...model, factorsFrom };
  });
  return { ...content, members, models, factorsAt: isChanged ? nowSeconds : (recorded?.factorsAt ?? nowSeconds) };
}

function nextFactors(members: readonly Member[], present: FactorOf, isDue: boolean, world: FactorWorld): FactorOf {
  if (world.areFixed) return ({ factor = FULL_FACTOR }) => factor;
  const rated: FactorOf = (member) => {
    const score = member.weight > 0 ? world.scoreOf(member) : undefined;
    return score === undefined ? present(member) : factorOfScore(score);
  };
  if (!canCount(members, rated, world)) return () => FULL_FACTOR;
  return isDue ? (member) => Math.max(rated(member), present(member) - MAX_FALL) : present;
}

/**
 * Releases up to 0.2.0 stop voting on a height once the stake has certified it. So factors count only while the other validators have the
 * majority by themselves. Liars gain nothing by posing as old: with half of the weighted stake, they could block each version anyway.
 */
function canCount(members: readonly Member[], factorOf: FactorOf, { reportOf }: FactorWorld): boolean {
  const voters = cappedWeights(members).map((member) => ({ ...member, factor: factorOf(member) }));
  const counting = voters.filter(({ stakeKey }) => {
    const report = reportOf(stakeKey);
    return report === undefined || report.countsFactors === true;
  });
  return isMajority(counting, voters);
}

/** Milliseconds until the factors of a charter are to be compared with the ratings. */
export function untilFactors({ factorsAt = 0 }: Pick<Charter, 'factorsAt'>, nowMs: number): number {
  const left = (factorsAt + FACTOR_SECONDS) * 1000 - nowMs;
  return left > 0 ? left : FACTOR_SECONDS * 1000;
}
